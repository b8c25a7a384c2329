import { type ToldFacts, VIP } from '@drover/protocol'
import type { HostReader } from '../host/host.ts'
import { readOpenPorts } from '../host/read/open-ports.ts'
import { readPodsAddress, readVip, readVipPart } from '../host/read/vip.ts'
import { readRefusal } from '../runner/gate.ts'
import type { Upkeep } from './upkeep.ts'

/** `left` is the virtual IP, if the host holds it and nothing is running that would ever release it. */
type Seen = { readonly told: ToldFacts['vip']; readonly left: string | null }

const isKept = async (host: HostReader): Promise<boolean> =>
  (await readVipPart(host)) !== null ||
  // On a busy host there may be too many sockets to list.
  readOpenPorts(host).then(
    (ports) => ports.has(VIP.metricsPort),
    () => true,
  )

/**
 * Removes an orphaned virtual IP. A kube-vip that is killed, for example by k3s-killall.sh, leaves the
 * address behind, and the host would keep answering for it alongside the next holder.
 */
export const vip: Upkeep<'vip', Seen, 'left'> = {
  name: 'the shared address',
  fact: 'vip',
  tell:
    (_host, { look }) =>
    async () =>
      (await look()).told,
  look: async (host) => {
    const told = await readVip(host)
    return { told, left: told.holds && !(await isKept(host)) ? await readPodsAddress(host) : null }
  },
  judge: ({ left }) => (left === null ? null : 'left'),
  mend: async (host, _fault, { left }) => {
    if (left !== null) await host.tools.change('ip', ['-4', 'address', 'flush', 'to', `${left}/32`])
  },
  said: { left: 'removed the shared address from this host: kube-vip has ended and left it behind' },
  isForbidden: async (host) => (await readRefusal(host, 'vip.set', 'prepare')) !== null,
  besideOrders: true,
  mayPass: ['left'],
}
