import type { ClusterSpec } from '@drover/protocol'

type Taint = NonNullable<ClusterSpec['servers']['taints']>[number]

/** Returns the taints that keep pods off the hosts of a spec's section. */
export const blockingTaintsOf = (
  section: Pick<ClusterSpec['servers'], 'taints'> | undefined,
): readonly Taint[] => (section?.taints ?? []).filter(({ effect }) => effect !== 'PreferNoSchedule')
