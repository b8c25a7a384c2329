import * as z from 'zod'
import { ClusterNameSchema, TimeSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

const ids = (): z.ZodArray<z.ZodString> => z.array(z.string().regex(/^kc-[0-9a-f]{16}$/)).max(200)

export const kubeconfigRevokeStep = defineStep({
  kind: 'kubeconfig.revoke',
  summary:
    'Deletes the bindings of revoked and expired personal kubeconfigs, and reports those that a restore has removed.',
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      remove: ids(),
      expiredAt: TimeSchema.describe('bindings that have expired by then are deleted too'),
      find: ids().describe('kubeconfigs that should have a binding'),
    }),
  result: () => z.strictObject({ missing: ids().describe('those of `find` that have none') }),
  class: () => 'prepare',
  background: true,
  describe: () => createMessage('step.kubeconfig.revoke'),
  touches: () => [],
  undo: 'undoes',
  example: {
    cluster: EXAMPLE_CLUSTER,
    incarnation: 1,
    remove: ['kc-0123456789abcdef'],
    expiredAt: 1_767_225_600_000,
    find: [],
  },
})
