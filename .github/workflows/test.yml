name: test

on:
  push:
    branches: ['**']
  pull_request:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

env:
  # A weekly or manual run checks the pins and tests the official k3s, charts and images.
  ONLINE: ${{ contains(fromJSON('["schedule", "workflow_dispatch"]'), github.event_name) }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The tests install Debian's packages. Lab hosts need the machine's cgroups, and a folder that isn't on an overlay.
    container:
      image: debian:12
      options: --privileged --cgroupns=host --init
      volumes:
        - /mnt/drover:/drover
    env:
      DROVER_LAB_DIR: /drover/labs
      DROVER_LAB_CACHE: /drover/cache
    steps:
      - name: Install git, and the library that Node needs
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git libatomic1
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - name: Run npm test and npm run test:integration
        if: env.ONLINE != 'true'
        run: .ci/run
      - name: Run the online tests
        if: env.ONLINE == 'true'
        run: npm run test:online
