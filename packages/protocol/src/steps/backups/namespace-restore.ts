import * as z from 'zod'
import { createMessage } from '../../messages/format-message.ts'
import { objectNameSchema } from '../../volumes/claim.ts'
import {
  namespaceExportSchema,
  namespaceReportSchema,
  namespaceResultSchema,
  taskNameSchema,
} from '../../volumes/namespace.ts'
import { defineStep } from '../define-step.ts'
import { markDone } from '../volumes/volume-backups.ts'
import { backupDrillStep, drillParamsSchema } from './backup-drill.ts'

const EXAMPLE_EXPORT = { namespace: 'shop', id: 'export-1' }

export const namespaceReadStep = defineStep({
  kind: 'namespace.read',
  queue: () => 'side',
  summary:
    'Starts a second k3s on a backup as a drill does, and keeps the objects that a namespace lacks now in encrypted files on the host. It reports only their names.',
  params: () =>
    drillParamsSchema().extend({
      ...namespaceExportSchema().shape,
      start: z
        .array(taskNameSchema())
        .optional()
        .describe('the one-time tasks that are created all the same'),
    }),
  result: () =>
    z.strictObject({
      report: namespaceReportSchema().nullable().describe("null: the snapshot doesn't have the namespace"),
    }),
  class: () => 'prepare',
  background: true,
  describe: ({ namespace, snapshot }) =>
    createMessage('step.namespace.read', { namespace, snapshot: snapshot.name }),
  touches: () => [],
  secrets: () => ['backup-token', 'ticket', 'repository-password'],
  timeout: 3_600_000,
  undo: 'undoes',
  example: { ...backupDrillStep.example, ...EXAMPLE_EXPORT },
})

export const namespaceRestoreStep = defineStep({
  kind: 'namespace.restore',
  summary:
    'Creates the objects that `namespace.read` has kept, with their field managers and owners. The final pass waits for their pods, and reads them back. It changes no object that exists, except that it frees a retained volume for its claim.',
  params: () =>
    namespaceExportSchema().extend({
      pass: z.enum(['first', 'final']).describe('only the final one creates what can start a pod'),
      restored: z.array(objectNameSchema()).describe('the claims that `volume.bind` creates'),
      emptied: z
        .array(objectNameSchema())
        .optional()
        .describe("the claims that start empty, because their retained volume's folder is gone"),
      dumps: z
        .array(objectNameSchema())
        .describe("the first pass creates these claims' workloads without replicas, for `volume.load`"),
    }),
  result: () =>
    z.strictObject({ restored: namespaceResultSchema().optional().describe('after the final pass') }),
  class: () => 'prepare',
  describe: ({ namespace, pass }) =>
    createMessage(pass === 'first' ? 'step.namespace.restore.first' : 'step.namespace.restore.final', {
      namespace,
    }),
  touches: () => [],
  effect: markDone('namespace.restore'),
  secrets: () => ['repository-password'],
  timeout: 1_800_000,
  undo: { irreversible: createMessage('step.namespace.restore.irreversible') },
  example: { ...EXAMPLE_EXPORT, pass: 'final', restored: ['data'], dumps: [] },
})
