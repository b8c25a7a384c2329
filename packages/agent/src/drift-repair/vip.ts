import { type ReportedFacts, VIP_SETTINGS } from '@drover/protocol'
import type { HostReader } from '../host/host.ts'
import { readOpenPorts } from '../host/read/network.ts'
import { readKubeVipAddress, readVip, readVipMarker } from '../host/read/vip.ts'
import { checkStepPolicy } from '../host/read/policy.ts'
import type { DriftRepair } from './drift-repair.ts'

/** `left` is the virtual IP, if the host holds it and nothing is running that would ever release it. */
type VipObservation = { readonly fact: ReportedFacts['vip']; readonly left: string | null }

const hasVipManager = async (host: HostReader): Promise<boolean> =>
  (await readVipMarker(host)) !== null ||
  // A busy host may have too many sockets to list. In that case, assume that kube-vip is running.
  readOpenPorts(host).then(
    (ports) => ports.has(VIP_SETTINGS.metricsPort),
    () => true,
  )

/**
 * Removes an orphaned virtual IP. A kube-vip that is killed, for example by k3s-killall.sh, leaves the
 * address behind, and the host would keep answering for it alongside the next holder.
 */
export const vipDriftRepair: DriftRepair<'vip', VipObservation, 'left'> = {
  name: 'the shared address',
  fact: 'vip',
  createFactReader:
    (_host, { observe }) =>
    async () =>
      (await observe()).fact,
  observe: async (host) => {
    const fact = await readVip(host)
    return { fact, left: fact.holds && !(await hasVipManager(host)) ? await readKubeVipAddress(host) : null }
  },
  detect: ({ left }) => (left === null ? null : 'left'),
  repair: async (host, _fault, { left }) => {
    if (left !== null) await host.tools.change('ip', ['-4', 'address', 'flush', 'to', `${left}/32`])
  },
  logMessages: { left: 'removed the shared address from this host: kube-vip has ended and left it behind' },
  isForbidden: async (host) => (await checkStepPolicy(host, { kind: 'vip.set', class: 'prepare' })) !== null,
  repairsDuringOrders: true,
  transientFaults: ['left'],
}
