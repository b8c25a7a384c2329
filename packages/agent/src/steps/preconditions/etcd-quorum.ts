import { quorumOf } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { type BlockedCheck, blocked } from '../shared/step.ts'
import { isQuotaBeingRaised } from './etcd-space.ts'

/**
 * The quorum check is skipped below this many voters: every restart then loses quorum, and the plan has
 * already warned about that.
 */
const MIN_VOTERS = 3

/**
 * Blocks the restart of a server whose vote etcd needs for quorum. The coordinator checks this too, but the
 * step may run much later, as after a power cut, and another server may have failed since.
 */
export const checkQuorumForRestart = async (
  host: Pick<HostReader, 'etcd' | 'files'>,
): Promise<BlockedCheck | null> => {
  const { etcd } = host
  const [status, members] = await Promise.all([etcd.status(), etcd.members()])
  const voters = (members ?? []).filter(({ learner }) => !learner)
  // Allow the restart if etcd has no leader: it accepts no writes anyway, and the restart may fix that.
  if (status === null || status.leader === null || voters.length < MIN_VOTERS) return null
  const others = voters.filter(({ id }) => id !== status.id)
  const reachable = await Promise.all(others.map(({ peer }) => etcd.canReachPeer(peer)))
  const unreachable = others.filter((_, at) => reachable[at] === false).map(({ name }) => name)
  const [left, quorum] = [others.length - unreachable.length, quorumOf(voters.length)]
  return left >= quorum || (await isQuotaBeingRaised(host))
    ? null
    : blocked(
        'k3s.vote-needed',
        `its restart would leave ${String(left)} of ${String(voters.length)} etcd voters, and quorum needs ${String(quorum)} (unreachable: ${unreachable.join(', ')})`,
      )
}
