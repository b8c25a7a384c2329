import * as z from 'zod'
import { Sha256Schema } from '../../base/ids.ts'
import { addProgress } from '../../facts/progress.ts'
import type { ClusterViewPatch, View } from '../../facts/view.ts'
import { createMessage } from '../../messages/format-message.ts'
import {
  claimNameOf,
  claimRefSchema,
  movePassSchema,
  objectNameSchema,
  omissionsSchema,
  podCommandSchema,
  restoreProgressOf,
  type StepOfVolumes,
} from '../../volumes/claim.ts'
import { pauseResultSchema } from '../../volumes/pause.ts'
import { REPOSITORY_COPIES_FOLDER } from '../../volumes/repository.ts'
import { defineStep } from '../define-step.ts'

export const EXAMPLE_CLAIM = { namespace: 'shop', name: 'data' } as const
export const EXAMPLE_STORAGE = '/var/lib/rancher/k3s/storage'

export const resticHashSchema = () =>
  Sha256Schema.describe("of the restic program in the coordinator's cache")
export const storageSchema = () =>
  z.string().max(1024).describe('the folder of local-path volumes; nothing outside it is read or written')

/**
 * The fields shared by the steps that run restic. Each step gets a ticket for its cluster's repository, and
 * the repository's password.
 */
export const RESTIC_STEP = {
  class: () => 'prepare' as const,
  queue: () => 'volumes' as const,
  secrets: () => ['ticket', 'repository-password'],
  timeout: 4 * 3_600_000,
}

const movedVolumeSchema = () => objectNameSchema().optional().describe('in a move: the new PersistentVolume')

/** Predicts the progress of a restore or a move. */
export const markDone =
  (kind: string) =>
  (view: View, _host: string, params: StepOfVolumes): ClusterViewPatch => {
    const keys = restoreProgressOf(kind, params)
    return keys.length === 0 ? {} : { cluster: { answered: addProgress(view.facts.answered?.value, keys) } }
  }

const SEND_MESSAGES = { first: 'step.volume.send.first', final: 'step.volume.send.final' } as const

export const volumeFolderSchema = () =>
  z.strictObject({ storage: storageSchema(), path: z.string().max(4096) })
export const volumeMountSchema = () =>
  z.strictObject({
    storage: storageSchema(),
    mount: z.strictObject({ pod: z.string().max(64).describe('its UID'), volume: objectNameSchema() }),
  })

const backupSubjectSchema = () =>
  z.strictObject({
    claim: claimRefSchema(),
    source: z.union([volumeFolderSchema(), podCommandSchema(), volumeMountSchema()]),
    pause: z
      .strictObject({
        limitMs: z.int().min(1).max(60_000),
        onlyDatabase: z.boolean().describe('only for a known database, or for files that are changing'),
      })
      .optional()
      .describe("restic reads a copy, for whose last changes the volume's pods are paused"),
    omit: omissionsSchema().optional().describe('the subfolders whose contents are left out'),
  })

const storedBackupSchema = () =>
  z.strictObject({
    snapshot: Sha256Schema,
    bytes: z.int().min(0),
    addedBytes: z.int().min(0),
    database: z.string().max(64).nullable().describe('the database whose files the folder seems to hold'),
  })

export const volumeBackupStep = defineStep({
  kind: 'volume.backup',
  summary:
    "Runs restic at low priority on a volume's folder or mount, which is all that it can see, or on the output of a command in the claim's pod. The volumes of a set share one pause.",
  params: () =>
    backupSubjectSchema().extend({
      restic: resticHashSchema(),
      volume: movedVolumeSchema(),
      pass: movePassSchema().optional().describe('in a move, which reads every file again'),
      eviction: z
        .strictObject({ perMille: z.int().min(0), bytes: z.int().min(0) })
        .optional()
        .describe("the kubelet's eviction threshold for free disk space, which no copy for a pause crosses"),
      set: z
        .strictObject({
          others: z.array(backupSubjectSchema()).describe('the other volumes that its pods write'),
          pods: z.array(z.string().max(64)).describe('the UIDs of those pods'),
          watches: z.boolean().describe('report whether files change while they are read'),
        })
        .optional(),
    }),
  result: () =>
    storedBackupSchema().extend({
      pause: pauseResultSchema().optional(),
      writtenBytes: z.int().min(0).optional().describe('to the copies for the pause'),
      others: z.array(storedBackupSchema()).optional().describe('in the order of the parameters'),
      rewritten: z
        .string()
        .max(800)
        .nullable()
        .optional()
        .describe('a file or folder that was rewritten while the set was read; null if none was'),
      outsideDatabase: z
        .strictObject({ database: z.string().max(64), folder: z.string().max(400) })
        .optional()
        .describe('a database that a pod has open in a folder that ends with the pod'),
    }),
  ...RESTIC_STEP,
  background: true,
  describe: ({ claim, pass }) =>
    createMessage(pass ? SEND_MESSAGES[pass] : 'step.volume.backup', { claim: claimNameOf(claim) }),
  touches: () => [],
  effect: markDone('volume.backup'),
  undo: 'undoes',
  example: {
    claim: EXAMPLE_CLAIM,
    restic: 'a'.repeat(64),
    source: { storage: EXAMPLE_STORAGE, path: `${EXAMPLE_STORAGE}/pvc-1_shop_data` },
  },
})

export const volumeDrillStep = defineStep({
  kind: 'volume.drill',
  summary:
    "Restores a sample of a volume backup's files to a scratch folder, compares them, and removes them.",
  params: () =>
    z.strictObject({ claim: claimRefSchema(), restic: resticHashSchema(), snapshot: Sha256Schema }),
  result: () => z.strictObject({ files: z.int().min(0) }),
  ...RESTIC_STEP,
  background: true,
  describe: ({ claim }) => createMessage('step.volume.drill', { claim: claimNameOf(claim) }),
  touches: () => [],
  undo: 'undoes',
  example: { claim: EXAMPLE_CLAIM, restic: 'a'.repeat(64), snapshot: 'b'.repeat(64) },
})

export const volumeCopyStep = defineStep({
  kind: 'volume.copy',
  summary:
    "Returns the files of a cluster's encrypted volume backups that the coordinator has lost, and then updates or removes this host's copy.",
  params: () =>
    z.strictObject({
      repository: z.string().regex(/^[a-z0-9][a-z0-9.-]{0,159}$/),
      copy: z
        .enum(['update', 'leave', 'remove', 'records'])
        .describe('`records` returns only the list of backups'),
      restic: resticHashSchema().optional().describe('stored too, for a recovered coordinator'),
      budgetBytes: z.int().min(0).nullable().describe('null: only the free space limits it'),
    }),
  result: () =>
    z.strictObject({
      contents: z
        .strictObject({ hasRecords: z.boolean(), bytes: z.int().min(0) })
        .optional()
        .describe('after `records`'),
    }),
  ...RESTIC_STEP,
  secrets: () => ['ticket'],
  background: true,
  anyHost: true,
  describe: () => createMessage('step.volume.copy'),
  touches: () => [{ what: 'file', name: REPOSITORY_COPIES_FOLDER, how: 'changed' }],
  undo: { irreversible: createMessage('step.copies.store.irreversible') },
  example: { repository: 'home-aaaaaaaa', copy: 'update', budgetBytes: null },
})

/** A workload that is down must not wait behind a long step. */
const WORKLOAD_STEP = {
  class: () => 'prepare' as const,
  queue: () => 'urgent' as const,
  background: true as const,
  approvalIdentity: (params: object) => [params],
  touches: () => [],
}

export const workloadStopStep = defineStep({
  kind: 'workload.stop',
  summary:
    "Scales the Deployments and StatefulSets that use a claim to zero, records each one's replicas in a label, and waits for their pods to end. In a move, it first suspends the claim's CronJobs, and waits for its Jobs.",
  params: () =>
    z.strictObject({
      claim: claimRefSchema(),
      volume: movedVolumeSchema(),
      from: objectNameSchema()
        .optional()
        .describe('in a move: the PersistentVolume that the claim must have'),
    }),
  ...WORKLOAD_STEP,
  effect: markDone('workload.stop'),
  describe: ({ claim }) => createMessage('step.workload.stop', { claim: claimNameOf(claim) }),
  timeout: 600_000,
  undo: { irreversible: createMessage('step.workload.stop.irreversible') },
  example: { claim: EXAMPLE_CLAIM },
})

export const workloadStartStep = defineStep({
  kind: 'workload.start',
  summary: 'Scales up or resumes every workload that `workload.stop` has labelled.',
  params: () => z.strictObject({ volume: movedVolumeSchema() }),
  ...WORKLOAD_STEP,
  effect: markDone('workload.start'),
  describe: () => createMessage('step.workload.start'),
  undo: 'undoes',
  example: {},
})
