import { ClusterDrillsSchema, DrillRequestSchema, RunningDrillSchema } from '../backups/drills.ts'
import { ClusterNameSchema } from '../ids.ts'
import { SnapshotNameSchema } from '../snapshot.ts'
import type { Routes } from './route.ts'

export const DRILL_ROUTES = {
  'drill.read': {
    method: 'GET',
    path: '/api/v1/clusters/:name/drills',
    right: 'read',
    about: 'cluster',
    summary: "Get the state of a cluster's restore drills",
    allowsWebSession: true,
    params: { name: ClusterNameSchema },
    response: ClusterDrillsSchema,
    returns: 'The running drill, the last result and the last proved restore',
  },
  'drill.start': {
    method: 'POST',
    path: '/api/v1/clusters/:name/drills',
    right: 'operate',
    about: 'cluster',
    summary: "Start a restore drill; doesn't change the cluster",
    status: 202,
    params: { name: ClusterNameSchema },
    body: DrillRequestSchema,
    response: RunningDrillSchema,
    returns: 'The drill, which may be one that was already running for the same backup',
    errors: ['copy.unknown', 'resource.conflict'],
  },
  'drill.fetch': {
    method: 'GET',
    path: '/snapshots/copies/:cluster/:snapshot/drill',
    right: 'ticket',
    summary: 'Download the snapshot of a restore drill; for the host that runs it',
    rate: 'copy',
    gives: 'file',
    params: { cluster: ClusterNameSchema, snapshot: SnapshotNameSchema },
    returns: 'The snapshot',
    media: 'application/octet-stream',
  },
} as const satisfies Routes
