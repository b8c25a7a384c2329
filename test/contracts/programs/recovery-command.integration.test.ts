import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { HOST_COPY_LAYOUT } from '@drover/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { RECOVERY_COMMAND, RECOVERY_COMMAND_MARK } from '../../../packages/agent/src/core/recovery-command.ts'

/** An arm64 host in a folder, whose stored release has an installer that only installs a script. */
const createHost = () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-recovery-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const files = {
    'bin/id': 'echo 0',
    'bin/uname': 'echo aarch64',
    node: 'echo "node for arm64"',
    real: 'echo "real $* $(cat)"',
    'release/sqlite-linux-arm64.node': '',
    'release/assets/drover-agent-1-linux-amd64.tar.gz': '',
    'release/install-coordinator.sh': `cat; "$(dirname "$0")/node"; install -D ${root}/real ${root}/opt/drover-coordinator/drover-coordinator`,
  }
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  }
  const pack =
    'tar -czf assets/drover-agent-1-linux-arm64.tar.gz -C .. node && sha256sum *.* assets/* >SHA256SUMS'
  execFileSync('sh', ['-c', pack], { cwd: join(root, 'release') })
  const script = RECOVERY_COMMAND.replaceAll('/opt', `${root}/opt`).replace(
    HOST_COPY_LAYOUT.release,
    `${root}/release`,
  )
  const run = (...args: string[]) =>
    spawnSync('sh', ['-c', script, 'drover-coordinator', ...args], {
      encoding: 'utf8',
      input: 'the key',
      env: { PATH: `${root}/bin:/usr/bin:/bin` },
    })
  return { root, run }
}

it("`restore` installs the release with this machine's Node, and passes on its arguments and input", () => {
  const { root, run } = createHost()
  expect(run('restore', '--from', 'a b')).toMatchObject({
    status: 0,
    stdout: 'real restore --from a b the key\n',
    stderr: 'node for arm64\n',
  })
  expect(readdirSync(`${root}/opt`)).toEqual(['drover-coordinator'])
})

it('another subcommand, a request for help and a damaged release install nothing', () => {
  const { root, run } = createHost()
  const results = [run('serve'), run(), run('restore', '--help')]
  expect(results.map(({ status }) => status)).toEqual([2, 2, 0])
  for (const { stdout, stderr } of results)
    expect(stdout + stderr).toContain('sudo drover-coordinator restore')
  writeFileSync(`${root}/release/install-coordinator.sh`, 'changed')
  expect(run('restore')).toMatchObject({ status: 1, stderr: expect.stringContaining('is damaged') as string })
  expect(readdirSync(root)).not.toContain('opt')
})

it("the Drover agent's uninstaller recognises the command", () => {
  expect(readFileSync(join(import.meta.dirname, '../../../deploy/install.sh'), 'utf8')).toContain(
    `'${RECOVERY_COMMAND_MARK}'`,
  )
})
