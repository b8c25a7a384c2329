import { type Finding, type HostId, K3S, type Phase, type PlanInput, say } from '@drover/protocol'
import { nameOf } from '../servers/name-of.ts'
import { finding } from './finding.ts'

/** Returns the servers on which a plan starts k3s. */
const startedIn = (phases: readonly Phase[]): ReadonlySet<HostId> =>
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
export const findUndone = (input: PlanInput, phases: readonly Phase[]): readonly Finding[] =>
  [...startedIn(phases)].flatMap((id) => {
    const files = input.view.hosts[id]?.measured?.value.traits?.editedManifests ?? []
    const about = {
      host: nameOf(input, id),
      files: files.join(', '),
      folder: `${K3S.data}/server/manifests`,
    }
    return files.length === 0 ? [] : [finding('asks', say('finding.manifests-undone', about), [id])]
  })
