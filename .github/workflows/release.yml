# See "Publish from a tag" in docs/contributing/release.md.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  check:
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          persist-credentials: false
      - name: Check the tag and the key
        env:
          HAS_KEY: ${{ secrets.SIGNING_KEY != '' }}
        run: |
          fail() { echo "::error::$1"; exit 1; }
          version=$(node -p "require('./package.json').version")
          [ "$GITHUB_REF_NAME" = "v$version" ] || fail "package.json has version $version, so the tag must be v$version"
          grep -qxF "## $version" CHANGELOG.md || fail "Add a section for $version to CHANGELOG.md"
          [ "$HAS_KEY" = true ] || fail "Add the secret SIGNING_KEY to the environment release"

  # The tests run programs from conda-forge as root, so this job has no secrets and builds nothing that is published.
  test:
    needs: check
    runs-on: ubuntu-24.04
    outputs:
      passes: ${{ steps.gate.outputs.passes }}
    timeout-minutes: 360
    # The options and the volume are those of test.yml, for the same reasons.
    container:
      image: node:26-bookworm-slim
      options: --privileged --cgroupns=host --init
      volumes:
        - /mnt/drover:/drover
    env:
      DROVER_LAB_DIR: /drover/labs
      DROVER_LAB_CACHE: /drover/cache
    steps:
      - name: Install git
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - name: Run the tests and the release gate
        run: |
          npm test
          npm run test:integration
          npm run test:release
      - name: Hand over the gate's passes
        id: gate
        run: echo "passes=$(base64 -w0 node_modules/.cache/drover-release-gate.tsv)" >>"$GITHUB_OUTPUT"

  # Only this job gets the key. It runs Debian's packages, those of the lock files, and GitHub's own actions.
  sign:
    needs: test
    runs-on: ubuntu-24.04
    environment: release
    timeout-minutes: 120
    container:
      image: node:26-bookworm-slim
      options: --init
    steps:
      # The images get their libraries from these packages.
      - name: Install git and the current libraries
        env:
          DEBIAN_FRONTEND: noninteractive
        run: |
          dpkg --add-architecture arm64
          apt-get update -qq
          apt-get upgrade -y -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git \
            libc6:arm64 libgcc-s1:arm64 libstdc++6:arm64
          git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with:
          persist-credentials: false
      - name: Install the build's tools
        run: node scripts/run.mjs exec node scripts/set-up.ts --release-only
      - name: Take over the gate's passes
        env:
          PASSES: ${{ needs.test.outputs.passes }}
        run: |
          mkdir -p node_modules/.cache
          base64 -d <<<"$PASSES" >node_modules/.cache/drover-release-gate.tsv
      - name: Build and sign
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          SIGNING_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
        run: |
          secrets=$(mktemp -d)
          trap 'rm -rf "$secrets"' EXIT
          printf '%s\n' "$SIGNING_KEY" >"$secrets/key"
          printf '%s\n' "$SIGNING_PASSPHRASE" >"$secrets/passphrase"
          unset SIGNING_KEY SIGNING_PASSPHRASE
          npm run release -- --key "$secrets/key" --passphrase-file "$secrets/passphrase"
      # A release has no folders, so the apt repository becomes an archive. It has signatures of its own.
      - name: Collect the files and the notes
        run: |
          mkdir dist/publish
          cp -r dist/release dist/publish/files
          tar -C dist/publish/files -cf dist/publish/files/drover-apt-repository.tar --remove-files apt
          awk -v heading="## ${GITHUB_REF_NAME#v}" '/^## / { wanted = $0 == heading; next } wanted' CHANGELOG.md |
            sed "s|](docs/|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/|g" >dist/publish/notes.md
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: release
          path: dist/publish
          compression-level: 0

  # Only this job may write to the repository, and it runs none of its code.
  publish:
    needs: sign
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          name: release
          path: dist/publish
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          cd dist/publish/files
          sha256sum --check --quiet SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag \
            --title "Drover ${GITHUB_REF_NAME#v}" --notes-file ../notes.md -- *
