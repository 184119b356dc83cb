# After a merge: prepares the release, and deploys once the release may start. See docs/ship/pipelines.md.
name: Deploy

on:
  push:
    branches: [main]

permissions:
  contents: read

# One at a time, and never cancelled half-way.
concurrency:
  group: lockstep-deploy

jobs:
  deploy:
    runs-on: self-hosted
    # Holds the operator's token. Allow only the branch main to use it.
    environment: production
    env:
      APP: shop
      # Codes of the hazards that need no further decision, separated by commas. `[driver]` in lockstep.toml can answer these two.
      ALLOW: prepared_select_all,more_columns
      LOCKSTEP_ENDPOINTS: ${{ vars.LOCKSTEP_ENDPOINTS }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # Any other hazard or approval before the deployment fails the job with exit code 8; its log names the codes.
      - name: Prepare the release
        env:
          LOCKSTEP_TOKEN: ${{ secrets.LOCKSTEP_OPERATOR_TOKEN }}
        run: lockstep release prepare "$APP" "$GITHUB_SHA" migrations/ --allow "$ALLOW" --hold 30m --timeout 5h
      # Your own deployment. It must return only when the rollout is complete.
      - name: Deploy
        run: ./deploy.sh
      # Unless each release has a database user of its own, a rename then waits for `lockstep release retire`: see the guide.
      - name: Record the release
        env:
          LOCKSTEP_TOKEN: ${{ secrets.LOCKSTEP_OPERATOR_TOKEN }}
        run: lockstep release deployed "$APP" "$GITHUB_SHA"
