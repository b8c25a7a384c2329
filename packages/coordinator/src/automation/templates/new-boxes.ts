// Finds the admitted hosts on which a template creates a cluster without a rollout.
import { createMessage, type Message } from '@drover/protocol'
import {
  revisionForNewCluster,
  type TemplateRecord,
  type TemplateRevision,
} from '../../core/templates/template.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost, isCloned, isHostOnline } from '../../fleet/state/queries.ts'
import { boxesOf, templateDraftOf } from '../../clusters/templates.ts'
import type { HostRow } from '../../store/hosts.ts'
import { openSpecRollouts } from '../rollouts/specs/params.ts'
import type { TargetOfCluster } from '../../core/templates/target.ts'
import { isChanging, isWaitingForTurn, type Rollout, type RolloutItem } from '../../core/rollouts/rollout.ts'

export const newClusterRevisionOf = (
  { rollouts }: FleetState,
  record: TemplateRecord,
): TemplateRevision | null => revisionForNewCluster(record, rollouts.get(record.rollout))

/**
 * Returns why a template can't create a cluster on a host, or null. After a database restore, a host that
 * looks free may in fact run a cluster, so a host that has k3s is left to the operator.
 */
export const hostObstacleOf = (state: FleetState, host: HostRow): Message | null => {
  if (isCloned(host)) return createMessage('template.box.cloned', { host: host.name })
  if (host.facts === null || !isHostOnline(state, host)) return createMessage('template.box.offline')
  const { k3s, claim } = host.facts.value.facts
  return k3s === null && claim === null ? null : createMessage('template.box.has-k3s')
}

/** A new shop doesn't wait for a template's rollout that has stopped. It gets the proven revision. */
const willCreate = (rollout: Rollout, item: RolloutItem): boolean =>
  isWaitingForTurn(item)
    ? templateDraftOf(rollout) === null || rollout.state !== 'stopped'
    : isChanging(item) || item.state === 'failed'

/** Returns the hosts and cluster names that open rollouts are going to use. */
const reservedByRollouts = (state: FleetState): ReadonlySet<string> =>
  new Set(
    openSpecRollouts(state).flatMap((rollout) =>
      rollout.items
        .filter((item) => item.uid === null && willCreate(rollout, item))
        .flatMap(({ name, hosts }) => [name, ...hosts]),
    ),
  )

export const newBoxTargetsOf = (state: FleetState, name: string): readonly TargetOfCluster[] => {
  const record = state.templates.get(name)
  const revision = record === undefined ? null : newClusterRevisionOf(state, record)
  const admitted = [...state.hosts.values()].filter(
    ({ id, admittedBy }) => admittedBy !== undefined && clusterOfHost(state, id) === null,
  )
  if (revision === null || admitted.length === 0) return []
  const reserved = reservedByRollouts(state)
  return boxesOf(state, revision, admitted).flatMap((box) => {
    const host = state.hosts.get(box.host.id)
    const { cluster, obstacle } = box
    if (host === undefined || cluster === null || obstacle !== null) return []
    // A box that is off keeps its target, and so the reason why it is blocked.
    if (isHostOnline(state, host) && hostObstacleOf(state, host) !== null) return []
    if (reserved.has(cluster) || reserved.has(host.id)) return []
    const unreviewed = { base: null, rollout: null, plan: null, isApplied: false }
    return {
      cluster,
      target: {
        template: name,
        revision: revision.revision,
        host: host.id,
        labels: host.labels,
        ...unreviewed,
      },
    }
  })
}
