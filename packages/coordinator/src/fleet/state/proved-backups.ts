import type { Snapshot } from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'

/** Returns the snapshots of a cluster whose backups the coordinator has read back intact since it started. */
export const provedSnapshotsOf = ({ backups }: Pick<FleetState, 'backups'>, cluster: string): Snapshot[] =>
  backups
    .where('cluster', cluster)
    .filter(({ checkedAt, damage }) => checkedAt !== undefined && damage === undefined)
    .map(({ snapshot }) => snapshot)
