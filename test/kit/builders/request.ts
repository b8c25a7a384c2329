import {
  type Request,
  RequestIdSchema,
  type RequestKind,
  type RequestParams,
  REQUESTS,
} from '@drover/protocol'

/** Default parameters for each request kind. */
const EXAMPLES: { readonly [K in RequestKind]: object } = {
  kubeconfig: { sealTo: `${'A'.repeat(42)}E` },
  'delete-cluster': {},
  'os-update': { install: 'all', hosts: [] },
  reboot: { hosts: [], voters: [], timeoutMinutes: 10 },
  drain: { hosts: [], voters: [] },
  uncordon: { hosts: [] },
  snapshot: {},
  'delete-snapshot': { snapshot: 'first' },
  restore: { snapshot: 'first', sha256: 'c'.repeat(64) },
  rotate: { what: 'certificates', revision: 1 },
}

/**
 * Builds a pending request for a one-time operation, such as a snapshot, created at time 0. `id` is one
 * letter, which is repeated to form the ID.
 */
export const buildRequest = <K extends RequestKind>(
  kind: K,
  params: Partial<RequestParams<K>> = {},
  more: { readonly id?: string; readonly state?: Request['state']; readonly askedBy?: string } = {},
): Extract<Request, { readonly kind: K }> =>
  ({
    id: RequestIdSchema.parse(`req-${(more.id ?? 'a').repeat(16)}`),
    kind,
    params: REQUESTS[kind].params.parse({ ...EXAMPLES[kind], ...params }),
    askedBy: more.askedBy ?? 'anna',
    askedAt: 0,
    state: more.state ?? 'open',
  }) as unknown as Extract<Request, { readonly kind: K }>
