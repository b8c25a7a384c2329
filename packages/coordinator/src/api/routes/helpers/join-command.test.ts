import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateSigningPair, signingKeyFromSeed } from '@drover/protocol/node'
import { afterAll, expect, it } from 'vitest'
import { buildJoinCommand } from '../auth/tokens.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-line-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/**
 * A fake curl. Each call fails with the next line of `failures`, an exit code and a message. After the last
 * one, it delivers a script that prints its input and arguments.
 */
const CURL = `#!/bin/sh
for last; do :; done
if read -r code message <"$TMPDIR/failures"; then
  sed -i 1d "$TMPDIR/failures"
  echo "curl: ($code) $message" >&2
  exit "$code"
fi
printf '%s\\n' 'echo "$(cat) $*"' >"$last"
`
writeFileSync(join(folder, 'curl'), CURL, { mode: 0o755 })
writeFileSync(join(folder, 'sleep'), '#!/bin/sh\necho slept\n', { mode: 0o755 })

const keys = { pin: 'sha256//AAAA', signing: signingKeyFromSeed(generateSigningPair().secret) }
const ONE = ['https://a:8443']
const TWO = ['https://a:8443', 'https://[fd00::1]:8443']
const DOWN = "7 Failed to connect to a port 8443 after 403 ms: Couldn't connect to server"
const WRONG_PIN = '90 SSL: public key does not match pinned public key'

const lineFor = (advertise: readonly string[]): string =>
  buildJoinCommand({ settings: { advertise }, keys } as never, 'TOKEN')

const run = (script: string, failures: readonly string[], shell = 'sh') => {
  writeFileSync(join(folder, 'failures'), failures.map((line) => `${line}\n`).join(''))
  const env = { PATH: `${folder}:${process.env['PATH'] ?? ''}`, TMPDIR: folder }
  const { status, stdout, stderr } = spawnSync(shell, ['-euc', script], {
    env,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const pauses = stderr.match(/slept/g)?.length ?? 0
  return { status, stdout: stdout.replace(/drvk1_\S+/, 'KEY').trim(), stderr, pauses }
}

it.each(['sh', 'bash'])(
  'in %s, the join command installs from the first address that responds, and takes more options',
  (shell) => {
    expect(run(lineFor(ONE), [], shell)).toMatchObject({
      status: 0,
      stdout: 'TOKEN --url https://a:8443 --key KEY',
      stderr: '',
    })
    expect(run(`${lineFor(TWO)} --re-enrol`, [WRONG_PIN], shell)).toMatchObject({
      stdout: 'TOKEN --url https://a:8443 --url https://[fd00::1]:8443 --key KEY --re-enrol',
      pauses: 0,
    })
  },
)

it('the join command retries after each temporary error, and says why it waits', () => {
  const failures = [
    DOWN,
    '6 Could not resolve host: node-403',
    '28 Connection timed out after 10001 milliseconds',
    '35 Recv failure: Connection reset by peer',
    '56 CONNECT tunnel failed, response 503',
    '22 The requested URL returned error: 429',
    '22 The requested URL returned error: 502',
  ]
  const result = run(lineFor(ONE), failures)
  expect(result).toMatchObject({ status: 0, pauses: failures.length })
  expect(result.stderr).toContain('Waiting for https://a:8443 (curl: (6) Could not resolve host: node-403)\n')
})

it.each([
  WRONG_PIN,
  '22 The requested URL returned error: 404',
  '56 CONNECT tunnel failed, response 403',
  '56 Received HTTP code 407 from proxy after CONNECT',
  '35 OpenSSL/3.0.19: error:0A00010B:SSL routines::wrong version number',
  '23 Failure writing output to destination',
])('the join command fails at once, even if its other address is only down, after: %s', (failure) => {
  expect(run(lineFor(TWO), [failure, DOWN])).toMatchObject({
    status: Number.parseInt(failure, 10),
    stdout: '',
    stderr: expect.stringContaining("get a new command from 'drover join-command'") as string,
    pauses: 0,
  })
})

it("a failed join command doesn't end the shell that it was pasted into, and it is a plain YAML scalar", () => {
  expect(run(`set +e; ${lineFor(ONE)}; echo still here`, [WRONG_PIN]).stdout).toBe('still here')
  expect(lineFor(TWO)).not.toMatch(/: | #|!|\n/)
})

it('install.sh takes the same errors of curl for temporary as the join command', () => {
  const installer = readFileSync(new URL('../../../../../../deploy/install.sh', import.meta.url), 'utf8')
  const [, refused, temporary] = /in (\S+\)) p=\$s;; (\S+\))/.exec(lineFor(ONE)) ?? []
  expect(installer.replaceAll(' | ', '|')).toContain(`${String(refused)} return 1`)
  expect(installer.replaceAll(' | ', '|')).toContain(`${String(temporary)} return 0`)
})
