import { CLUSTER_CONDITIONS } from '@drover/protocol'
import { CAUSES } from '@drover/protocol/health'
import type { Context } from '../../fleet/context.ts'
import type { CurrentConditions } from '../cluster-health.ts'
import { isRootFault } from '../../core/health/verdict.ts'
import { conditionEntriesOf } from '../conditions/responses.ts'

// No series has a host label, so their number doesn't grow with the size of a cluster.

type Labels = Readonly<Record<string, string>>
type Sample = readonly [Labels, number]

const VALUES = { True: 1, False: 0, Unknown: -1 } as const

const countEqual = (all: readonly Labels[]): readonly Sample[] =>
  [...Map.groupBy(all, (labels) => Object.values(labels).join(' ')).values()].map((same) => [
    same[0] ?? {},
    same.length,
  ])

export const clusterConditionSamples = ({ row, cluster }: CurrentConditions): readonly Sample[] =>
  CLUSTER_CONDITIONS.map((condition) => [{ cluster: row.name, condition }, VALUES[cluster[condition].status]])

export const hostConditionSamples = ({ row, hosts, isHealthy }: CurrentConditions): readonly Sample[] =>
  countEqual(
    (isHealthy ? [] : hosts).flatMap(({ verdicts }) =>
      Object.entries(verdicts).flatMap(([condition, { status }]) =>
        status === 'True' ? [] : [{ cluster: row.name, condition, status }],
      ),
    ),
  )

/** Counts what alerts. A host chooses its own reasons, so unknown ones share a label. */
export const failingRootSamples = (
  context: Pick<Context, 'state' | 'wallTime'>,
  current: CurrentConditions,
): readonly Sample[] =>
  countEqual(
    conditionEntriesOf(context, current, isRootFault)
      .filter(({ mute }) => mute === undefined)
      .map(({ type, verdict: { reason, finding } }) => ({
        cluster: current.row.name,
        condition: type,
        reason: finding !== undefined || Object.hasOwn(CAUSES, reason) ? reason : 'Other',
      })),
  )
