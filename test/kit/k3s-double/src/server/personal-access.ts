import { objectAt } from '../api/kube-object.ts'
import type { ApiTarget } from '../api/resources.ts'
import { signRequest } from '../pki/certificates.ts'
import { apiTarget, type ServerState } from './state.ts'

const YEAR_SECONDS = 31_536_000

/** Signs a CertificateSigningRequest that has just been approved, as kube-controller-manager would. */
export async function signApprovedRequest({ objects, pki }: ServerState, target: ApiTarget): Promise<void> {
  const found = await objects.read(target)
  if (found === undefined) return
  const { request, expirationSeconds = YEAR_SECONDS } = objectAt(found, 'spec')
  const certificate = btoa(await signRequest(pki.client, atob(String(request)), Number(expirationSeconds)))
  await objects.change(target, () => ({ ...found, status: { ...objectAt(found, 'status'), certificate } }))
}

type Access = { readonly user: string; readonly target: ApiTarget | undefined; readonly method: string }
type Rule = { readonly resources?: readonly string[]; readonly verbs?: readonly string[] }

const VERBS: Readonly<Record<string, string>> = { GET: 'get', POST: 'create', PUT: 'update' }

const mayView = ({ resource: { name, namespaced } }: ApiTarget, method: string): boolean =>
  method === 'GET' && name !== 'secrets' && (namespaced || name === 'namespaces')

async function roleAllows(state: ServerState, role: string, { target, method }: Access): Promise<boolean> {
  if (role === 'cluster-admin') return true
  if (target === undefined) return false
  const { name, namespaced } = target.resource
  if (role === 'view') return mayView(target, method)
  if (role === 'edit') return mayView(target, method) || namespaced
  const stored = await state.objects.read(apiTarget('clusterroles', role))
  const verb = VERBS[method] ?? method.toLowerCase()
  return ((objectAt(stored)['rules'] ?? []) as readonly Rule[]).some(
    ({ resources = [], verbs = [] }) => resources.includes(name) && verbs.includes(verb),
  )
}

/** True if a ClusterRoleBinding gives the user this access. */
export async function isAllowedByBinding(state: ServerState, access: Access): Promise<boolean> {
  for (const binding of await state.objects.list(apiTarget('clusterrolebindings', ''))) {
    const subjects = (objectAt(binding)['subjects'] ?? []) as readonly { kind: string; name: string }[]
    const isBound = subjects.some(({ kind, name }) => kind === 'User' && name === access.user)
    if (isBound && (await roleAllows(state, String(objectAt(binding, 'roleRef')['name']), access)))
      return true
  }
  return false
}
