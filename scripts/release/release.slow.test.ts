import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { lacksReleaseTools, openTestKeyring } from '../../test/kit/release/test-key.ts'
import { runReleaseStep } from '../../test/kit/release/workflow.ts'
import { RELEASE_GATE } from '../test/slow-parts.ts'
import { readCleanCommit, recordPass } from './gate-record.ts'

const root = join(import.meta.dirname, '../..')
const sh = (script: string, cwd: string): string =>
  execFileSync('sh', ['-euc', script], { cwd, encoding: 'utf8', stdio: 'pipe' })

describe.skipIf(lacksReleaseTools())('npm run release', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-release-'))
  const first = join(work, 'first')
  const second = join(work, 'a second clone')
  const scratch = join(work, 'tmp')
  const keyring = openTestKeyring(work)
  const keyFile = join(work, 'Signer.asc')
  const passphraseFile = join(work, 'pass phrase')

  /** Copies the sources and their packages, without build output or caches, and commits them. */
  const copyRepository = (to: string): void => {
    mkdirSync(to)
    const without = ['./.git', './dist', './toolchain', './node_modules/.cache'].map((x) => `--exclude=${x}`)
    execFileSync('sh', ['-c', `tar -c ${without.join(' ')} . | tar -xC "$0"`, to], { cwd: root })
    sh('git init -q; git add -A; git -c user.name=Test -c user.email=test@example.com commit -qm Copy', to)
  }
  /** This file is part of the release gate, so the copies can't run the gate themselves. */
  const pretendGatePassed = (clone: string): void => {
    const run = { root: clone, commit: readCleanCommit(clone), k3s: 'a pretended k3s' }
    for (const file of RELEASE_GATE.flatMap(({ files }) => files)) recordPass(run, file)
  }
  const release = (clone: string, args: readonly string[], { umask = '022', TZ = 'UTC' } = {}) =>
    spawnSync(
      'sh',
      ['-c', `umask ${umask}; exec "$@"`, 'sh', process.execPath, 'scripts/release.ts', ...args],
      {
        cwd: clone,
        encoding: 'utf8',
        env: {
          ...process.env,
          GNUPGHOME: keyring.home,
          SOURCE_DATE_EPOCH: '1767225600',
          TMPDIR: scratch,
          TZ,
        },
      },
    )
  const hashes = (clone: string): string =>
    sh('find . -type f -exec sha256sum {} + | sort -k 2', join(clone, 'dist/release'))

  beforeAll(() => {
    mkdirSync(scratch)
    for (const clone of [first, second]) copyRepository(clone)
    pretendGatePassed(first)
    keyring.createKey('Signer', { passphrase: 'open sesame' })
    keyring.createKey('Expired one', { isExpired: true })
    keyring.createKey('Expired two', { isExpired: true })
    writeFileSync(passphraseFile, 'open sesame\n')
    writeFileSync(join(work, 'wrong'), 'wrong\n')
    writeFileSync(join(work, 'public.asc'), keyring.gpg('--armor', '--export', 'Signer'))
    writeFileSync(join(first, 'node_modules/key.asc'), '')
  })
  afterAll(() => {
    keyring.close()
    rmSync(work, { recursive: true })
  })

  test.each([
    [['--key', 'Nobody'], /neither a file nor a secret key[^]*gpg --quick-generate-key/],
    [['--key', ''], /--key is empty/],
    [['--key', 'Expired'], /matches 2 secret keys/],
    [['--key', 'Expired one'], /can't sign: it has expired/],
    [['--key', join(work, 'public.asc')], /holds no secret gpg key/],
    [['--key', 'node_modules/key.asc'], /inside the repository/],
    [['--key', keyFile, '--passphrase-file', join(work, 'wrong')], /Bad passphrase.*--passphrase-file/],
    [['--passphrase-file', passphraseFile], /needs --key/],
    [['--untested', '--key', 'Signer'], /can't be signed[^]*npm run test:release/],
    [['--quick'], /Unknown option[^]*--fast/],
  ])('%j fails before the build, without a stack trace or a leftover keyring', (args, message) => {
    const { status, stdout, stderr } = release(first, ['--fast', ...args])
    expect([status, stdout, stderr]).toEqual([1, '', expect.stringMatching(message)])
    expect(stderr).not.toMatch(/^ +at /m)
    expect([existsSync(join(first, 'dist')), readdirSync(scratch)]).toEqual([false, []])
  })

  test("a commit that hasn't passed the release gate is refused, with the command to run", () => {
    expect(release(second, ['--fast'])).toMatchObject({
      status: 1,
      stdout: '',
      stderr: expect.stringMatching(/hasn't passed[^]*\n {2}npm run test:release\n/) as string,
    })
    expect(existsSync(join(second, 'dist'))).toBe(false)
  })

  test('--untested builds the packages without a pass, and says that they are untested and unsigned', () => {
    expect(release(second, ['--fast', '--untested'])).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/NOT TESTED[^]*NOT SIGNED[^]*npm run release -- --key/) as string,
    })
    const out = join(second, 'dist/release')
    const checked = sh('sha256sum --check SHA256SUMS', out)
    for (const part of ['.deb', '.rpm', '64.tar.gz', '.oci.tar', 'compose.yaml', '.cdx.json', 'drover-cli-'])
      expect(checked).toContain(part)
    expect(readdirSync(out).filter((name) => name === 'apt' || name.endsWith('.asc'))).toEqual([])
  })

  test('with a key, gpg and rpm accept the signatures, and no secret key is left anywhere', () => {
    const done = release(first, ['--fast', '--key', keyFile, '--passphrase-file', passphraseFile])
    expect([done.status, done.stderr]).toEqual([0, ''])
    expect(done.stdout).toContain('passed the release gate on a pretended k3s')
    const out = join(first, 'dist/release')
    sh(
      `gpg --homedir ${keyring.home} --dearmor <drover-signing-key.asc >${work}/key.gpg
       gpgv --keyring ${work}/key.gpg SHA256SUMS.asc SHA256SUMS && sha256sum --check SHA256SUMS
       gpgv --keyring ${work}/key.gpg apt/dists/stable/Release.gpg apt/dists/stable/Release
       rpmkeys --dbpath ${work}/rpm --import drover-signing-key.asc`,
      out,
    )
    expect(sh(`rpmkeys --dbpath ${work}/rpm --checksig *.rpm`, out)).toContain('digests signatures OK')
    const secret = readFileSync(keyFile, 'utf8').split('\n')[12] ?? ''
    expect(spawnSync('grep', ['-rlF', '-e', 'PGP PRIVATE KEY', '-e', secret, out]).status).toBe(1)
    expect([readdirSync(join(first, 'dist')), readdirSync(scratch)]).toEqual([['release'], []])
  })

  test('another folder, umask and time zone, and the same key by name, give the same bytes', () => {
    pretendGatePassed(second)
    const args = ['--fast', '--key', 'Signer', '--passphrase-file', passphraseFile]
    const done = release(second, args, { umask: '077', TZ: 'Asia/Tokyo' })
    expect([done.status, done.stderr]).toEqual([0, ''])
    expect(hashes(second)).toBe(hashes(first))
  })

  const TAG = `v${(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }).version}`

  test.each([
    [{ GITHUB_REF_NAME: 'v0.0.1', HAS_KEY: 'true' }, `the tag must be ${TAG}`],
    [{ GITHUB_REF_NAME: TAG, HAS_KEY: 'false' }, 'Add the secret SIGNING_KEY'],
  ])('with %j, the workflow stops before the gate', (env, message) => {
    const { status, stdout } = runReleaseStep(first, 'Check the tag and the key', { env })
    expect([status, stdout]).toEqual([1, expect.stringContaining(message)])
  })

  test("the workflow's steps publish signed files and this version's notes", () => {
    const published = join(work, 'published')
    const env = {
      GITHUB_REF_NAME: TAG,
      GITHUB_SERVER_URL: 'https://example.org',
      GITHUB_REPOSITORY: 'example/drover',
      HAS_KEY: 'true',
      SIGNING_KEY: readFileSync(keyFile, 'utf8'),
      SIGNING_PASSPHRASE: 'open sesame',
      TMPDIR: scratch,
    }
    const prelude = `npm() { shift 3; '${process.execPath}' scripts/release.ts --fast "$@"; }
      gh() { until [ "$1" = --notes-file ]; do shift; done; shift; mkdir ${published}; cp "$@" ${published}; }`
    for (const name of [
      'Check the tag and the key',
      'Build and sign',
      'Collect the files and the notes',
      'Publish',
    ])
      expect(runReleaseStep(first, name, { env, prelude })).toMatchObject({ status: 0, stderr: '' })
    sh(
      `gpgv --keyring ${work}/key.gpg SHA256SUMS.asc SHA256SUMS; sha256sum --check SHA256SUMS
       tar -xf drover-apt-repository.tar; gpgv --keyring ${work}/key.gpg apt/dists/stable/InRelease`,
      published,
    )
    const notes = readFileSync(join(published, 'notes.md'), 'utf8')
    expect(notes).toMatch(/^- /m)
    expect(notes).not.toMatch(/^## |\]\(docs/m)
    expect(readdirSync(scratch)).toEqual([])
  })
})
