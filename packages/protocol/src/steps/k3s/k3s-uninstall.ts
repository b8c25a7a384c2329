import * as z from 'zod'
import { MAX_REPORTED_SNAPSHOTS, SnapshotNameSchema } from '../../backups/snapshot.ts'
import { ClusterNameSchema, RequestIdSchema } from '../../base/ids.ts'
import { EMPTY_SYSCTL_STATE, sysctlsToRestore } from '../../k3s/kubelet.ts'
import {
  DROVER_LAYOUT,
  FALLBACK_ROUTE,
  K3S_LAYOUT,
  k3sUnitFileOf,
  uninstallScriptOf,
} from '../../k3s/paths.ts'
import { VIP_SETTINGS } from '../../k3s/vip.ts'
import { DEFAULT_OWN_FACTS } from '../../facts/index.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import type { K3sFolders } from '../../k3s/folders.ts'
import { predictDriftRepaired } from '../../facts/drift.ts'
import { EXAMPLE_CLUSTER, EXAMPLE_REQUEST } from '../examples.ts'

const removedDataOf = ({
  role,
  rejoins,
}: {
  role: string
  rejoins?: true | undefined
}): readonly string[] => [
  rejoins === true ? `${K3S_LAYOUT.data}, except volumes and images` : K3S_LAYOUT.data,
  ...(role === 'server' ? [DROVER_LAYOUT.snapshots] : []),
]

/** Predicts the host's custom k3s folders. The links to those folders stay if the uninstall keeps any data. */
const foldersAfter = (keeps: Readonly<Record<string, true | undefined>>): { folders?: K3sFolders } =>
  Object.values(keeps).includes(true) ? {} : { folders: {} }

/** Uninstalls k3s and verifies that nothing is left behind. */
export const k3sUninstallStep = defineStep({
  kind: 'k3s.uninstall',
  summary:
    'Stops k3s and its containers, unmounts what they used, removes links, files and units, and checks that everything else is as it was before.',
  params: () =>
    z.strictObject({
      role: z.enum(['server', 'agent']),
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      request: RequestIdSchema.optional().describe(
        'who asked to delete the cluster; absent if only this host is leaving',
      ),
      rejoins: z
        .literal(true)
        .optional()
        .describe(
          "the host joins again: keep its local volumes and container images, and delete the cluster's snapshots",
        ),
      keptSnapshots: z
        .array(SnapshotNameSchema)
        .max(MAX_REPORTED_SNAPSHOTS)
        .optional()
        .describe("of a server: delete the cluster's snapshots, except these only copies; only in the order"),
      keepsBinary: z
        .literal(true)
        .optional()
        .describe('keep the k3s binary, so that nothing has to be downloaded again'),
    }),
  result: () => z.strictObject({ removed: z.array(z.string()).max(256), kept: z.array(z.string()).max(64) }),
  class: () => 'destroy',
  describe: (params) => createMessage('step.k3s.uninstall', { role: params.role, cluster: params.cluster }),
  touches: (params) => [
    { what: 'unit', name: k3sUnitFileOf(params.role), how: 'removed' },
    { what: 'process', name: 'containers of k3s', how: 'removed' },
    { what: 'link', name: `cni0, flannel.1, ${FALLBACK_ROUTE.link}`, how: 'removed' },
    ...[
      DROVER_LAYOUT.sysctlFile,
      ...removedDataOf(params),
      '/etc/rancher/k3s',
      '/var/lib/kubelet',
      ...(params.keepsBinary === true ? [] : [K3S_LAYOUT.binary, ...K3S_LAYOUT.links]),
      K3S_LAYOUT.killall,
      uninstallScriptOf(params.role),
      FALLBACK_ROUTE.unitFile,
      VIP_SETTINGS.unitFile,
    ].map((name) => ({ what: 'file' as const, name, how: 'removed' as const })),
    { what: 'file', name: DROVER_LAYOUT.claim, how: 'removed' },
    { what: 'file', name: DROVER_LAYOUT.schedules, how: 'removed' },
  ],
  effect: (view, host, { request, keepsBinary, rejoins }) => {
    const own = view.hosts[host]?.own
    const was = own?.sysctls ?? EMPTY_SYSCTL_STATE
    const sysctls = {
      now: { ...was.now, ...sysctlsToRestore(was) },
      kept: {},
      before: {},
      later: was.later,
    }
    const gone = {
      ...(keepsBinary === true ? {} : { binary: null, images: {} }),
      ...foldersAfter({ keepsBinary, rejoins }),
      config: null,
      claim: null,
      sysctls,
      k3s: null,
      schedule: null,
      vip: { ...(own?.vip ?? DEFAULT_OWN_FACTS.vip), text: null, holds: false },
      etcd: 'none' as const,
      ...predictDriftRepaired(view.hosts[host], ['binary', 'files', 'datastore', 'start']),
    }
    // Deleting a cluster also removes its Nodes. When a single host leaves, a separate step must delete its
    // Node.
    const all = request === undefined ? gone : { ...gone, node: 'absent' as const }
    return { hosts: { [host]: own?.route === 'ours' ? { ...all, route: 'none' } : all } }
  },
  timeout: 300_000,
  undo: { irreversible: createMessage('step.k3s.uninstall.irreversible') },
  example: { role: 'agent', cluster: EXAMPLE_CLUSTER, request: EXAMPLE_REQUEST },
})
