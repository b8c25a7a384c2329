import {
  type Finding,
  type HostId,
  K3S_LAYOUT,
  type PlanPhase,
  type PlannerInput,
  createMessage,
} from '@drover/protocol'
import { hostNameOf } from '../cluster-state/name-of.ts'
import { finding } from '../finding.ts'

/** Returns the servers on which a plan starts k3s. */
const serversStartedIn = (phases: readonly PlanPhase[]): ReadonlySet<HostId> =>
  new Set(
    phases.flatMap(({ lines }) =>
      lines.flatMap(({ action }) => {
        const { kind, host } = action
        const starts = kind === 'k3s.start' && action.params.role === 'server'
        return starts || kind === 'k3s.to-etcd' || kind === 'k3s.restore' ? [host] : []
      }),
    ),
  )

/**
 * k3s overwrites edits to its bundled manifests when it starts, so every plan that restarts it warns about
 * them.
 */
export const checkOverwrittenManifests = (
  input: PlannerInput,
  phases: readonly PlanPhase[],
): readonly Finding[] =>
  [...serversStartedIn(phases)].flatMap((id) => {
    const files = input.view.hosts[id]?.measured?.value.traits?.editedManifests ?? []
    const args = {
      host: hostNameOf(input, id),
      files: files.join(', '),
      folder: `${K3S_LAYOUT.data}/server/manifests`,
    }
    return files.length === 0 ? [] : [finding('asks', createMessage('finding.manifests-undone', args), [id])]
  })
