# Plans a cluster's spec on each pull request, and approves exactly that plan on merge.
# Copy this to .github/workflows/drover.yaml, and keep the spec and its manifests in cluster/.
# The runner needs drover, jq and gh, and must reach the coordinator.
name: drover

on:
  pull_request:
    paths: [cluster/**]
  push:
    branches: [main]
    paths: [cluster/**]
  # Plans main again, after a plan was refused.
  workflow_dispatch:

permissions:
  contents: read

env:
  SPEC: cluster/home.yaml

defaults:
  run:
    shell: bash

jobs:
  plan:
    # Pull requests from forks get no secrets.
    if: github.event_name == 'workflow_dispatch' || github.event.pull_request.head.repo.full_name == github.repository
    runs-on: self-hosted
    environment: drover-plan
    steps:
      - uses: actions/checkout@v4
      - name: Log in
        env:
          DROVER_LOGIN: ${{ secrets.DROVER_LOGIN }}
        run: |
          export DROVER_PROFILE="$RUNNER_TEMP/drover/profile.json"
          echo "DROVER_PROFILE=$DROVER_PROFILE" >> "$GITHUB_ENV"
          printf '%s\n' "$DROVER_LOGIN" | drover login
      - name: Plan
        run: |
          # A plan with errors fails the job, but is shown first.
          status=0
          drover plan -f "$SPEC" -o json > "$RUNNER_TEMP/plan.json" || status=$?
          jq -r '.id // empty' "$RUNNER_TEMP/plan.json" > "$RUNNER_TEMP/plan-id"
          if [ -s "$RUNNER_TEMP/plan-id" ]; then
            drover describe plan "$(cat "$RUNNER_TEMP/plan-id")" | sed 's/^/    /' | tee -a "$GITHUB_STEP_SUMMARY"
          fi
          exit "$status"
      - uses: actions/upload-artifact@v4
        with:
          name: drover-plan-${{ hashFiles('cluster/**') }}
          path: ${{ runner.temp }}/plan-id
          retention-days: 30
          overwrite: true

  apply:
    if: github.event_name == 'push'
    runs-on: self-hosted
    environment: drover-apply
    concurrency: drover-apply
    permissions:
      actions: read
      contents: read
    steps:
      - uses: actions/checkout@v4
      - name: Log in
        env:
          DROVER_LOGIN: ${{ secrets.DROVER_LOGIN }}
        run: |
          export DROVER_PROFILE="$RUNNER_TEMP/drover/profile.json"
          echo "DROVER_PROFILE=$DROVER_PROFILE" >> "$GITHUB_ENV"
          printf '%s\n' "$DROVER_LOGIN" | drover login
      - name: Fetch the ID of the reviewed plan
        env:
          GH_TOKEN: ${{ github.token }}
          ARTIFACT: drover-plan-${{ hashFiles('cluster/**') }}
        run: |
          if ! gh run download --name "$ARTIFACT" --dir "$RUNNER_TEMP/reviewed"; then
            echo "::error::These files have no plan. Run this workflow by hand on main, review the plan, then run this job again."
            exit 1
          fi
      - name: Approve the plan
        run: drover approve "$(cat "$RUNNER_TEMP/reviewed/plan-id")" -f "$SPEC" --wait
