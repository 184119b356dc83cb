# Optional, beside lockstep-check.yml: shows in each pull request the plan of the cluster. See docs/ship/pipelines.md.
name: Schema plan

# Never `pull_request_target`: it would hand the secrets to the code of forks.
on: pull_request

permissions:
  contents: read
  pull-requests: write

concurrency:
  group: lockstep-plan-${{ github.event.pull_request.number }}
  cancel-in-progress: true

jobs:
  plan:
    # Forks and Dependabot get no secrets.
    if: github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]'
    runs-on: self-hosted
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Plan
        env:
          LOCKSTEP_ENDPOINTS: ${{ vars.LOCKSTEP_ENDPOINTS }}
          LOCKSTEP_TOKEN: ${{ secrets.LOCKSTEP_VIEWER_TOKEN }}
        # Keep only the `lockstep` command, and a plan that needs a decision (8) fails the check too.
        run: |
          lockstep change plan migrations/ --as-upgrade --until-usable --format markdown --detailed-exit-code --timeout 30s > "$RUNNER_TEMP/plan.md" || {
            code=$?
            [ "$code" = 8 ] || exit "$code"
            echo "::warning::The schema plan needs a decision: read its comment."
          }
      # A rehearsal runs SQL, so it needs an operator's token: only ever that of a staging cluster. Skipped without one.
      - name: Rehearse
        env:
          LOCKSTEP_ENDPOINTS: ${{ vars.LOCKSTEP_STAGING_ENDPOINTS }}
          LOCKSTEP_TOKEN: ${{ secrets.LOCKSTEP_STAGING_TOKEN }}
        # Only a migration that fails there (1) fails the check. If staging is down or busy, the comment says so.
        run: |
          [ -n "$LOCKSTEP_ENDPOINTS" ] || exit 0
          lockstep change plan migrations/ --as-upgrade --rehearse --format markdown --timeout 3m > "$RUNNER_TEMP/staging.md" || [ "$?" != 1 ]
      - name: Comment
        if: ${{ !cancelled() }}
        env:
          COMMENT_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: |
          sh ci/lockstep-comment.sh github "$NUMBER" "$RUNNER_TEMP/plan.md"
          [ ! -s "$RUNNER_TEMP/staging.md" ] || sh ci/lockstep-comment.sh github "$NUMBER" "$RUNNER_TEMP/staging.md" staging
