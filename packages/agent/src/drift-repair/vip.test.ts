import { manifestPath, VIP_SETTINGS } from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import type { HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { vipDriftRepair } from './vip.ts'

const fresh = createPreparedHostFactory()
const HEAD =
  '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n'
const LISTENS =
  '   0: 0100007F:0840 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1\n'

it.each([
  ['kube-vip is gone', 'vip.set', '', 'left'],
  ['kube-vip runs', 'vip.set', LISTENS, null],
  ['keepalived has taken its place', 'vip.set for none', '', null],
] as const)(
  'a virtual IP on the host is orphaned only if nothing manages it: %s',
  async (...[, before, sockets, fault]) => {
    const bare = fakeHostAt(await fresh(before))
    const stdout = '2: eth0    inet 10.0.0.50/32 scope global eth0'
    const host: HostWriter = {
      ...bare,
      tools: { ...bare.tools, read: async () => ({ code: 0, stdout, stderr: '', timedOut: false }) },
    }
    await host.files.write(
      absolutePath(manifestPath(VIP_SETTINGS.manifest)),
      '- { name: address, value: "10.0.0.50" }',
      0o600,
    )
    await host.files.write(absolutePath('/proc/net/tcp'), `${HEAD}${sockets}`, 0o644)
    expect(vipDriftRepair.detect(await vipDriftRepair.observe(host))).toBe(fault)
  },
)
