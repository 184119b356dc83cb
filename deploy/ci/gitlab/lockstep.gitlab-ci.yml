# Checks merge requests, applies and deploys after a merge. See docs/ship/pull-requests.md and docs/ship/pipelines.md.

# Needs no cluster and no secret, so it also runs for forks.
lockstep-check:
  stage: test
  # An image of yours with lockstep, git, curl, jq and the database's server programs.
  image: example.com/lockstep-check
  interruptible: true
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    GIT_DEPTH: "0"
    ENGINE: postgres
    # The same codes as in the deploy job.
    ALLOW: prepared_select_all,more_columns
  script:
    - code=0
    - env -u COMMENT_TOKEN lockstep change check migrations/ --base "$CI_MERGE_REQUEST_DIFF_BASE_SHA" --engine "$ENGINE" --allow "$ALLOW" --format markdown > plan.md || code=$?
    - '[ -z "$COMMENT_TOKEN" ] || sh ci/lockstep-comment.sh gitlab "$CI_MERGE_REQUEST_IID" plan.md check'
    - exit "$code"
  artifacts:
    when: always
    expose_as: Schema check
    paths: [plan.md]
  # An upgrade that needs a decision is a warning. Remove this, and it fails the pipeline.
  allow_failure:
    exit_codes: [8]

.lockstep:
  # A runner that reaches the agents, and has lockstep, curl and jq.
  tags: [lockstep]

# Optional: the plan of the cluster. It runs once the viewer's token is set.
lockstep-plan:
  extends: .lockstep
  stage: test
  interruptible: true
  rules:
    # Not for forks: their code must not see the tokens.
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_MERGE_REQUEST_PROJECT_ID && $LOCKSTEP_VIEWER_TOKEN
  variables:
    LOCKSTEP_TOKEN: $LOCKSTEP_VIEWER_TOKEN
  script:
    - code=0
    - lockstep change plan migrations/ --as-upgrade --until-usable --format markdown --detailed-exit-code --timeout 30s > plan.md || code=$?
    - sh ci/lockstep-comment.sh gitlab "$CI_MERGE_REQUEST_IID" plan.md
    # A rehearsal runs SQL, so it needs an operator's token: only ever that of a staging cluster. Skipped without one.
    # Only a migration that fails there (1) fails the job. If staging is down or busy, the comment says so.
    - |
      if [ -n "$LOCKSTEP_STAGING_ENDPOINTS" ]; then
        LOCKSTEP_ENDPOINTS=$LOCKSTEP_STAGING_ENDPOINTS LOCKSTEP_TOKEN=$LOCKSTEP_STAGING_TOKEN \
          lockstep change plan migrations/ --as-upgrade --rehearse --format markdown --timeout 3m > staging.md || [ "$?" != 1 ] || code=1
        [ ! -s staging.md ] || sh ci/lockstep-comment.sh gitlab "$CI_MERGE_REQUEST_IID" staging.md staging
      fi
    - exit "$code"
  # A plan that needs a decision is a warning. Remove this, and it fails the pipeline.
  allow_failure:
    exit_codes: [8]

lockstep-deploy:
  extends: .lockstep
  stage: deploy
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  # The operator's token is a protected variable of this environment.
  environment: production
  # Set this group's process mode to `oldest_first`, or an older commit can deploy last: see the guide.
  resource_group: production
  timeout: 6h
  variables:
    APP: shop
    # Codes of the hazards that need no further decision, separated by commas. `[driver]` in lockstep.toml can answer these two.
    ALLOW: prepared_select_all,more_columns
    LOCKSTEP_TOKEN: $LOCKSTEP_OPERATOR_TOKEN
  script:
    # Any other hazard or approval before the deployment fails the job with exit code 8; its log names the codes.
    - lockstep release prepare "$APP" "$CI_COMMIT_SHA" migrations/ --allow "$ALLOW" --hold 30m --timeout 5h
    # Your own deployment. It must return only when the rollout is complete.
    - env -u LOCKSTEP_TOKEN -u LOCKSTEP_OPERATOR_TOKEN ./deploy.sh
    # Unless each release has a database user of its own, a rename then waits for `lockstep release retire`: see the guide.
    - lockstep release deployed "$APP" "$CI_COMMIT_SHA"

# By hand, once you will not roll back: lets the old columns and tables go.
lockstep-finish:
  extends: .lockstep
  stage: deploy
  needs: [lockstep-deploy]
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      when: manual
      allow_failure: true
  environment:
    name: production
    action: access
  timeout: 6h
  variables:
    APP: shop
    LOCKSTEP_TOKEN: $LOCKSTEP_OPERATOR_TOKEN
  script:
    - lockstep release finish "$APP" "$CI_COMMIT_SHA" --timeout 5h

# Optional: red until every migration has settled. A rename takes days, so no job waits for it: retry this one, or add a schedule.
lockstep-settled:
  extends: .lockstep
  stage: deploy
  needs:
    - job: lockstep-deploy
      optional: true
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  variables:
    LOCKSTEP_TOKEN: $LOCKSTEP_VIEWER_TOKEN
    LOCKSTEP_TIMEOUT: 1m
  script:
    - lockstep change wait --migrations migrations/
