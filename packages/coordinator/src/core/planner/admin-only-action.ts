import type { Plan, Request, RequestKind } from '@drover/protocol'

/**
 * The request kinds that only an admin may approve, each with its wording for the error. Null means that an
 * operator may approve it.
 */
const ADMIN_ONLY: Readonly<Record<RequestKind, string | null>> = {
  'delete-cluster': 'delete a cluster',
  'delete-snapshot': 'delete a snapshot',
  'os-update': null,
  restore: 'restore a snapshot',
  rotate: null,
  snapshot: null,
  reboot: null,
  drain: null,
  uncordon: null,
  kubeconfig: null,
}

/**
 * Returns what a plan does that only an admin may approve, or null if an operator may approve it. A request
 * of the plan that is missing from `requests` could be of any kind, so it needs an admin.
 */
export const adminOnlyActionOf = (
  plan: Pick<Plan, 'requests' | 'adminOnly'>,
  requests: readonly Pick<Request, 'kind'>[],
): string | null =>
  requests.map(({ kind }) => ADMIN_ONLY[kind]).find((action) => action !== null) ??
  (plan.adminOnly === undefined ? null : `approve a change of ${plan.adminOnly}`) ??
  (requests.length < plan.requests.length ? 'execute this plan' : null)
