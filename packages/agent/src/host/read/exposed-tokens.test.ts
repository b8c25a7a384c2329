import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { afterAll, expect, it } from 'vitest'
import { findExposedTokens } from './exposed-tokens.ts'

const root = mkdtempSync(join(tmpdir(), 'drover-exposed-'))
afterAll(() => rmSync(root, { recursive: true }))

const UNIT = '/etc/systemd/system/k3s.service'
const SETTINGS = '/etc/rancher/k3s'

const write = (path: string, mode: number, text: string): void => {
  mkdirSync(dirname(root + path), { recursive: true, mode: 0o755 })
  writeFileSync(root + path, text)
  chmodSync(root + path, mode)
}
const found = (flags = {}): Promise<string[]> => findExposedTokens(fakeHostAt(root), 'server', flags)

it.each([
  [
    'in the command of the unit',
    "ExecStart=/usr/local/bin/k3s \\\n\tserver \\\n\t'--token' \\\n\t'secret' \\\n",
  ],
  ['by its short name', 'ExecStart=/usr/local/bin/k3s agent --server https://10.0.0.11:6443 -t secret\n'],
  ['in its environment', 'Environment="K3S_TOKEN=secret"\n'],
])(
  'a k3s token %s is reported as exposed only while the unit file is world-readable',
  async (_where, text) => {
    write(UNIT, 0o644, text)
    expect(await found()).toEqual([UNIT])
    write(UNIT, 0o640, text)
    expect(await found()).toEqual([])
  },
)

it('a token in a k3s config file is reported as exposed only if other users can enter its folder', async () => {
  write(`${SETTINGS}/config.yaml`, 0o644, 'token-file: /etc/k3s-token\ntls-san: [k3s.example]\n')
  write(`${SETTINGS}/config.yaml.d/10-join.yaml`, 0o644, 'token: secret\n')
  expect(await found()).toEqual([`${SETTINGS}/config.yaml.d/10-join.yaml`])
  chmodSync(root + SETTINGS, 0o700)
  expect(await found()).toEqual([])
})

it("doesn't report the path of a token file as a token", async () => {
  write(UNIT, 0o644, 'ExecStart=/usr/local/bin/k3s server --token-file /etc/k3s-token\n')
  write('/etc/default/k3s', 0o644, 'K3S_TOKEN_FILE=/etc/k3s-token\nK3S_TOKEN=\n')
  expect(await found()).toEqual([])
})

it('a token file that k3s runs with is exposed while it is world-readable', async () => {
  const flags = { 'token-file': ['/etc/k3s-token'] }
  write('/etc/k3s-token', 0o644, 'secret')
  expect(await found(flags)).toEqual(['/etc/k3s-token'])
  write('/etc/k3s-token', 0o600, 'secret')
  expect(await found(flags)).toEqual([])
})
