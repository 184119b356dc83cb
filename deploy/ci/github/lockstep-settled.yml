# Optional: red until every migration on the default branch has settled. See docs/ship/pipelines.md.
name: Schema settled

# A rename takes days, so no job waits for it: the check is repeated.
on:
  workflow_run:
    workflows: [Deploy]
    types: [completed]
  schedule:
    - cron: "17 * * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  settled:
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Wait
        env:
          LOCKSTEP_ENDPOINTS: ${{ vars.LOCKSTEP_ENDPOINTS }}
          LOCKSTEP_TOKEN: ${{ secrets.LOCKSTEP_VIEWER_TOKEN }}
          LOCKSTEP_TIMEOUT: 1m
        run: lockstep change wait --migrations migrations/
