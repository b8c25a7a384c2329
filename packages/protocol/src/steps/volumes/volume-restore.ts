import * as z from 'zod'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { formatNameList } from '../../messages/host-names.ts'
import {
  claimBindingSchema,
  claimManifestSchema,
  claimNameOf,
  claimRefSchema,
  claimTemplateSchema,
  movePassSchema,
  objectNameSchema,
  podCommandSchema,
  restoredFolderOf,
} from '../../volumes/claim.ts'
import { defineStep } from '../define-step.ts'
import {
  EXAMPLE_CLAIM,
  EXAMPLE_STORAGE,
  markDone,
  RESTIC_STEP,
  resticHashSchema,
  storageSchema,
} from './volume-backups.ts'

// A restore never changes an existing volume. It fills a new volume, and then binds the claim to the new
// volume.

const volumeSchema = () => objectNameSchema().describe('the name of the new PersistentVolume')
const provisionedSchema = () =>
  z.literal(true).optional().describe('the new volume is the one that `volume.mount` has got')
const EXAMPLE_TEMPLATE = {
  ...EXAMPLE_CLAIM,
  labels: {},
  annotations: {},
  storageClass: 'local-path',
  capacity: '1Gi',
  accessModes: ['ReadWriteOnce'],
  reclaimPolicy: 'Delete',
}
const EXAMPLE_BACKUP = {
  claim: EXAMPLE_CLAIM,
  volume: 'pvc-2',
  restic: 'a'.repeat(64),
  snapshot: 'b'.repeat(64),
}

export const volumeRestoreStep = defineStep({
  kind: 'volume.restore',
  summary:
    'Restores a backup into a new folder beside the local-path volumes, or into an empty mounted volume, and reads it back to verify it. Another attempt continues where one was interrupted.',
  params: () =>
    z.strictObject({
      claim: claimRefSchema(),
      volume: volumeSchema(),
      storage: storageSchema(),
      restic: resticHashSchema().optional(),
      snapshot: Sha256Schema.optional(),
      pass: movePassSchema()
        .optional()
        .describe('of a move, instead of `snapshot`; the first one leaves the folder hidden'),
      empty: z
        .boolean()
        .describe(
          'only verify the dump, and leave the folder empty for `volume.load`; without `snapshot` and `restic`, only create the folder',
        ),
      provisioned: provisionedSchema(),
    }),
  ...RESTIC_STEP,
  secrets: ({ restic }) => (restic === undefined ? [] : RESTIC_STEP.secrets()),
  describe: ({ claim: ref, snapshot, pass, empty }) => {
    const claim = claimNameOf(ref)
    if (pass !== undefined)
      return createMessage(pass === 'first' ? 'step.volume.receive.first' : 'step.volume.receive.final', {
        claim,
      })
    if (snapshot === undefined) return createMessage('step.volume.create', { claim })
    return createMessage(empty ? 'step.volume.restore.empty' : 'step.volume.restore', {
      claim,
      backup: snapshot.slice(0, 8),
    })
  },
  touches: (params) =>
    params.provisioned ? [] : [{ what: 'file', name: restoredFolderOf(params), how: 'made' }],
  effect: markDone('volume.restore'),
  undo: 'undoes',
  example: { ...EXAMPLE_BACKUP, storage: EXAMPLE_STORAGE, empty: false },
})

export const volumeMountStep = defineStep({
  kind: 'volume.mount',
  summary:
    "Gets a volume from a claim's storage class, or takes an existing claim's, and starts a temporary pod that mounts it on one Node.",
  params: () =>
    z.strictObject({
      claim: claimTemplateSchema(),
      volume: volumeSchema(),
      node: objectNameSchema(),
      exists: z.boolean().describe('mount the claim itself, instead of a temporary one of its class'),
    }),
  class: () => 'prepare',
  approvalIdentity: (params) => [params],
  describe: ({ claim, node, exists }) =>
    exists
      ? createMessage('step.volume.mount', { claim: claimNameOf(claim), node })
      : createMessage('step.volume.mount.new', {
          claim: claimNameOf(claim),
          node,
          storageClass: claim.storageClass,
        }),
  touches: () => [],
  effect: markDone('volume.mount'),
  timeout: 600_000,
  undo: { irreversible: createMessage('step.volume.mount.irreversible') },
  example: {
    claim: { ...EXAMPLE_TEMPLATE, storageClass: 'longhorn' },
    volume: 'pvc-2',
    node: 'two',
    exists: false,
  },
})

export const volumeUnmountStep = defineStep({
  kind: 'volume.unmount',
  summary: 'Deletes the temporary pod of `volume.mount`, and waits for it to end.',
  params: () => z.strictObject({ claim: claimRefSchema(), volume: volumeSchema() }),
  class: () => 'prepare',
  approvalIdentity: (params) => [params],
  describe: ({ claim }) => createMessage('step.volume.unmount', { claim: claimNameOf(claim) }),
  touches: () => [],
  effect: markDone('volume.unmount'),
  timeout: 600_000,
  undo: 'undoes',
  example: { claim: EXAMPLE_CLAIM, volume: 'pvc-2' },
})

const bindingSchema = () =>
  z.strictObject({
    claim: claimTemplateSchema(),
    volume: volumeSchema(),
    storage: storageSchema(),
    node: objectNameSchema().describe('the Node that has the folder'),
    replaces: z.boolean().describe('false: fail if the claim exists'),
    manifest: claimManifestSchema().optional().describe('from the backup, for a claim that was deleted'),
    empty: z.boolean().describe('its dump is loaded afterwards'),
    moves: z.literal(true).optional().describe("fail if the claim's pods may have run since `workload.stop`"),
    provisioned: provisionedSchema(),
  })

export const volumeBindStep = defineStep({
  kind: 'volume.bind',
  summary:
    'Creates a PersistentVolume for a restored folder, and the claim for it. An existing claim is created again with its fields and their managers: its volume is retained, and its pods are restarted.',
  params: () =>
    bindingSchema().extend({
      others: z
        .array(bindingSchema())
        .optional()
        .describe('the other claims of its pods, which are bound with it'),
    }),
  class: ({ replaces }) => (replaces ? 'disrupt' : 'prepare'),
  approvalIdentity: (params) => [params],
  describe: ({ claim, node, replaces, moves, provisioned }) =>
    createMessage(
      moves ? 'step.volume.bind.move' : replaces ? 'step.volume.bind.replace' : 'step.volume.bind',
      {
        claim: claimNameOf(claim),
        host: provisioned ? `the class ${claim.storageClass}` : node,
      },
    ),
  touches: () => [],
  effect: markDone('volume.bind'),
  timeout: 600_000,
  undo: { irreversible: createMessage('step.volume.bind.irreversible') },
  example: {
    claim: EXAMPLE_TEMPLATE,
    volume: 'pvc-2',
    storage: EXAMPLE_STORAGE,
    node: 'two',
    replaces: true,
    empty: false,
  },
})

export const volumeLoadStep = defineStep({
  kind: 'volume.load',
  summary:
    "Starts a copy of the claim's pod that no client can reach on the new, empty volume, and pipes a dump into a command there. It fails if the command prints a database error.",
  params: () =>
    z.strictObject({
      claim: claimRefSchema(),
      volume: volumeSchema(),
      restic: resticHashSchema(),
      snapshot: Sha256Schema,
      load: podCommandSchema(),
      isolated: z
        .strictObject({ template: claimTemplateSchema(), storage: storageSchema(), node: objectNameSchema() })
        .optional()
        .describe("without it, the claim is bound already, and the dump is loaded in the claim's own pod"),
      provisioned: provisionedSchema(),
    }),
  ...RESTIC_STEP,
  approvalIdentity: ({ restic: _restic, ...params }) => [params],
  describe: ({ claim, load, isolated }) =>
    createMessage(isolated ? 'step.volume.load.isolated' : 'step.volume.load', {
      claim: claimNameOf(claim),
      command: load.command,
    }),
  touches: () => [],
  effect: markDone('volume.load'),
  undo: { irreversible: createMessage('step.volume.load.irreversible') },
  example: { ...EXAMPLE_BACKUP, load: { command: 'psql -U postgres', container: null } },
})

export const volumeRebindStep = defineStep({
  kind: 'volume.rebind',
  summary:
    "After a snapshot's restore, binds each of these claims to the volume that it used before, if the snapshot has it with another volume. That volume is retained.",
  params: () =>
    z.strictObject({
      bindings: z.array(claimBindingSchema()).min(1),
      uncovers: z
        .array(storageSchema())
        .optional()
        .describe('afterwards, put back the folders that `k3s.restore` has hidden in these'),
    }),
  class: () => 'prepare',
  // Until it has run, a pod can start on the older folder.
  queue: () => 'urgent',
  approvalIdentity: ({ bindings }) => [{ bindings }],
  describe: ({ bindings }) =>
    createMessage('step.volume.rebind', {
      claims: formatNameList(bindings.map(({ claim }) => claimNameOf(claim))),
    }),
  touches: () => [],
  effect: markDone('volume.rebind'),
  timeout: 600_000,
  undo: { irreversible: createMessage('step.volume.bind.irreversible') },
  example: {
    bindings: [
      {
        claim: EXAMPLE_CLAIM,
        volume: 'pvc-2',
        node: 'two',
        path: `${EXAMPLE_STORAGE}/pvc-2_shop_data`,
        reclaimPolicy: 'Delete',
        isRestored: true,
      },
    ],
  },
})
