# Plans and rehearses the migrations of each pull request, also of a fork. It needs no cluster and no secret. See docs/ship/pull-requests.md.
name: Schema check

# Never `pull_request_target`: it would hand a token that may write to the code of forks.
on: pull_request

permissions:
  contents: read
  pull-requests: write

concurrency:
  group: lockstep-check-${{ github.event.pull_request.number }}
  cancel-in-progress: true

jobs:
  check:
    # It has the server programs of PostgreSQL and MySQL. Never use a runner of your own for forks.
    runs-on: ubuntu-latest
    timeout-minutes: 15
    env:
      # Where you keep a release archive of Lockstep.
      ARCHIVE: https://example.com/lockstep-0.1.0-x86_64-unknown-linux-gnu.tar.gz
      ENGINE: postgres
      # The same codes as in the deploy job.
      ALLOW: prepared_select_all,more_columns
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Install
        run: |
          command -v lockstep ||
            curl --silent --show-error --fail --location "$ARCHIVE" |
            sudo tar --extract --gzip --directory /usr/local/bin --strip-components 1 --wildcards '*-gnu/lockstep'
      - name: Check
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        # With `exit "$code"` alone, an upgrade that needs a decision (8) fails the check too.
        run: |
          code=0
          lockstep change check migrations/ --base "$BASE" --engine "$ENGINE" --allow "$ALLOW" --format markdown > "$RUNNER_TEMP/plan.md" || code=$?
          cat "$RUNNER_TEMP/plan.md" >> "$GITHUB_STEP_SUMMARY"
          [ "$code" = 8 ] || exit "$code"
          echo "::warning::The migrations need a decision: read the summary of this job."
      - name: Comment
        # The token of a fork or of Dependabot may not comment. Their plans are in the job's summary.
        if: ${{ !cancelled() && github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]' }}
        env:
          COMMENT_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: sh ci/lockstep-comment.sh github "$NUMBER" "$RUNNER_TEMP/plan.md" check
