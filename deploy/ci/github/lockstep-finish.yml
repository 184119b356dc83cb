# By hand, once you will not roll back: lets the old columns and tables go. See docs/ship/pipelines.md.
name: Finish the release

on:
  workflow_dispatch:

permissions: {}

jobs:
  finish:
    runs-on: self-hosted
    environment: production
    steps:
      # Refused unless the newest commit of the branch is deployed.
      - name: Finish
        env:
          APP: shop
          LOCKSTEP_ENDPOINTS: ${{ vars.LOCKSTEP_ENDPOINTS }}
          LOCKSTEP_TOKEN: ${{ secrets.LOCKSTEP_OPERATOR_TOKEN }}
        run: lockstep release finish "$APP" "$GITHUB_SHA" --timeout 5h
