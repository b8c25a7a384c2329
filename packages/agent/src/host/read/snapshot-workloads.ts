import { parseJsonAs } from '../../core/json.ts'
import { type SnapshotWorkloads, SnapshotWorkloadsSchema } from '../../core/snapshots/snapshot-workloads.ts'
import type { HostReader } from '../host.ts'
import { HOST_PATHS } from './k3s-markers.ts'

/** Reads which workloads were ready in the snapshot that this server has last restored. */
export const readSnapshotWorkloads = async (host: HostReader): Promise<SnapshotWorkloads | null> =>
  parseJsonAs(SnapshotWorkloadsSchema, (await host.files.text(HOST_PATHS.restoredWorkloads)) ?? '')
