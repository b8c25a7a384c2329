import { type Finding, type PlanInput, type RequestOf, say, uninstallOf } from '@drover/protocol'
import { finding } from './finding.ts'
import { membersOf } from '../servers/members.ts'
import { leftBehind } from '../requests.ts'

/** Lists the offline hosts that keep their k3s installation when the cluster is deleted. */
export const findLeftBehind = (
  input: PlanInput,
  deletion: RequestOf<'delete-cluster'>,
): readonly Finding[] => {
  const away = leftBehind(deletion)
  return membersOf(input)
    .filter(({ id }) => away.has(id))
    .map(({ id, role, name }) =>
      finding('note', say('finding.left-behind', { host: name, script: uninstallOf(role) }), [id]),
    )
}
