import * as z from 'zod'
import { NameSchema } from '../base/ids.ts'
import type { Routes } from './route.ts'

const OPEN_STREAM = {
  method: 'POST',
  about: 'host',
  status: 201,
  returnsSecret: true,
  params: { name: NameSchema },
  response: z
    .strictObject({
      ticket: z.string().describe('the bearer token for one WebSocket at /relay, valid for 30 s'),
    })
    .meta({ id: 'RelayTicket' }),
  returns: 'The ticket of a stream whose other end is connected',
  errors: [
    'relay.off',
    'relay.denied',
    'host.old-agent',
    'relay.limit',
    'relay.unreachable',
    'host.offline',
    'host.clone',
    'step.timeout',
    'resource.conflict',
  ],
} as const

export const RELAY_ROUTES = {
  'relay.api': {
    ...OPEN_STREAM,
    path: '/api/v1/hosts/:name/relay/api',
    right: 'read',
    summary: "Open a stream to a server's Kubernetes API, which still needs a kubeconfig",
  },
  'relay.ssh': {
    ...OPEN_STREAM,
    path: '/api/v1/hosts/:name/relay/ssh',
    right: 'ssh',
    summary: "Open a stream to a host's sshd; the token needs the ssh right",
  },
} as const satisfies Routes
