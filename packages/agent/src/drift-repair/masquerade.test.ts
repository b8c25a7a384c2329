import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { createFakeHostDir, fakeHostAt, removeFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it, onTestFinished } from 'vitest'
import { absolutePath } from '../host/path.ts'
import { findMissingMasquerading, restoreMasquerading } from './masquerade.ts'

const EMPTY = '-N FLANNEL-POSTRTG\n'
const RULES = `${EMPTY}-A FLANNEL-POSTRTG -s 10.42.0.0/16 -j MASQUERADE\n`

it("restores flannel's deleted chain as it was, but not while flannel starts or after k3s was removed", async () => {
  const root = createFakeHostDir()
  onTestFinished(() => removeFakeHostDir(root))
  for (const folder of ['run/flannel', 'sys/class/net/cni0'])
    mkdirSync(`${root}/${folder}`, { recursive: true })
  writeFileSync(`${root}/run/flannel/subnet.env`, 'FLANNEL_NETWORK=10.42.0.0/16\n')
  const ok = { code: 0, stdout: '', stderr: '', timedOut: false }
  const restored: unknown[] = []
  let listed = ''
  const host = withHostOverrides(fakeHostAt(root), {
    tools: {
      has: async () => true,
      which: async () => absolutePath('/usr/bin/firewall-cmd'),
      read: async () => ({ ...ok, code: listed === '' ? 1 : 0, stdout: listed }),
      change: async (...call) => (restored.push(call), ok),
    },
  })
  const repairAfter = async (rules: string): Promise<readonly unknown[]> => {
    listed = rules
    await restoreMasquerading(host, await findMissingMasquerading(host))
    return restored.splice(0)
  }
  for (const rules of ['', RULES, EMPTY]) expect(await repairAfter(rules)).toEqual([])
  expect(await repairAfter('')).toEqual([
    [
      'iptables-restore',
      ['--noflush'],
      `*nat\n${RULES}-A POSTROUTING -m comment --comment "flanneld masq" -j FLANNEL-POSTRTG\nCOMMIT\n`,
    ],
  ])
  rmSync(`${root}/sys/class/net/cni0`, { recursive: true })
  expect(await repairAfter('')).toEqual([])
})
