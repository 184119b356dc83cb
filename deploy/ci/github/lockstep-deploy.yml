# After a merge: applies the migrations, and deploys once the release may start. See docs/guide/pipelines.md.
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
      LOCKSTEP_ENDPOINTS: ${{ vars.LOCKSTEP_ENDPOINTS }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # A step that needs approval before the deployment waits here; its log names the command.
      - name: Apply the migrations
        env:
          LOCKSTEP_TOKEN: ${{ secrets.LOCKSTEP_OPERATOR_TOKEN }}
        run: |
          lockstep release add "$APP" "$GITHUB_SHA" --migrations migrations/
          lockstep change apply migrations/ --until-usable --yes --timeout 5h
          lockstep release check "$APP" "$GITHUB_SHA" --wait --hold 30m --timeout 10m
      # Your own deployment. It must return only when the rollout is complete.
      - name: Deploy
        run: ./deploy.sh
      # Unless each release has a database user of its own, a rename then waits for `lockstep release retire`: see the guide.
      - name: Record the release
        env:
          LOCKSTEP_TOKEN: ${{ secrets.LOCKSTEP_OPERATOR_TOKEN }}
        run: lockstep release deployed "$APP" "$GITHUB_SHA"
