import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { findExposedTokens } from './read-existing-k3s.ts'

const root = mkdtempSync(join(tmpdir(), 'drover-exposed-'))
afterAll(() => rmSync(root, { recursive: true }))
chmodSync(root, 0o755)

const at = (name: string): string => join(root, name)
const locations = { unit: at('k3s.service'), settings: at('settings'), environment: at('default') }
mkdirSync(at('settings/config.yaml.d'), { recursive: true })

const write = (name: string, mode: number, text: string): void => {
  writeFileSync(at(name), text)
  chmodSync(at(name), mode)
}
const found = (): Promise<string[]> => findExposedTokens(locations)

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
    write('k3s.service', 0o644, text)
    expect(await found()).toEqual([at('k3s.service')])
    write('k3s.service', 0o640, text)
    expect(await found()).toEqual([])
  },
)

it('a token in a k3s config file is reported as exposed only if other users can enter its folder', async () => {
  write('settings/config.yaml', 0o644, 'token-file: /etc/k3s-token\ntls-san: [k3s.example]\n')
  write('settings/config.yaml.d/10-join.yaml', 0o644, 'token: secret\n')
  expect(await found()).toEqual([at('settings/config.yaml.d/10-join.yaml')])
  chmodSync(at('settings'), 0o700)
  expect(await found()).toEqual([])
})

it("doesn't report the path of a token file as a token", async () => {
  write('k3s.service', 0o644, 'ExecStart=/usr/local/bin/k3s server --token-file /etc/k3s-token\n')
  write('default', 0o644, 'K3S_TOKEN_FILE=/etc/k3s-token\nK3S_TOKEN=\n')
  expect(await found()).toEqual([])
})
