import * as z from 'zod'
import { RequestIdSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { addProgress } from '../../facts/progress.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_REQUEST } from '../examples.ts'

/** Reads the admin kubeconfig, rewrites its server address, and encrypts it to the requester's key. */
export const kubeconfigReadStep = defineStep({
  kind: 'kubeconfig.read',
  summary:
    'Reads the admin kubeconfig of a server, puts the API endpoint into it, and encrypts it with the key of whoever asked.',
  params: () =>
    z.strictObject({
      request: RequestIdSchema,
      server: z
        .string()
        .regex(/^https:\/\/[A-Za-z0-9.:[\]-]{1,255}$/)
        .describe('the address in the kubeconfig'),
      context: z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/),
    }),
  result: () =>
    z.strictObject({ sealed: z.string().max(60_000).describe('base64url, encrypted for answerTo') }),
  class: () => 'observe',
  describe: (params) => createMessage('step.kubeconfig.read', { server: params.server }),
  touches: () => [],
  effect: (view, _host, params) => ({
    cluster: { answered: addProgress(view.facts.answered?.value, [params.request]) },
  }),
  undo: 'undoes',
  example: { request: EXAMPLE_REQUEST, server: 'https://10.0.0.11:6443', context: 'home' },
})
