import { parseCidr } from '@drover/protocol'
import { parseProcRoute } from '../../core/parse/linux/proc-route.ts'
import { absolutePath } from '../../host/path.ts'
import { type CheckResult, failed, type K3sCheck, type K3sContext, notApplicable, PASSED } from '../check.ts'
import { EndpointSliceListSchema, EndpointsSchema } from '../kube-objects.ts'
import { isComponentEnabled } from './components.ts'
import { type DnsQuery, isLocalCache, readDnsQuery } from './dns-address.ts'
import { readPolicyEffect } from './dns-policies.ts'
import { readPodNetworks } from './flannel.ts'
import { lacksServiceRules } from './service-rules.ts'

const SLICES_PATH =
  '/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3Dkube-dns'

/** CoreDNS has one replica, which needs this long to start again on another Node. */
const RESTART_MS = 30_000

const readFromSlices = async ({ api }: K3sContext): Promise<readonly string[] | null> => {
  const slices = (await api.get(SLICES_PATH, EndpointSliceListSchema))?.items ?? []
  if (slices.length === 0) return null
  return slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ addresses, conditions }) => (conditions.ready ? addresses : []))
}

const readFromEndpoints = async ({ api }: K3sContext): Promise<readonly string[] | null> =>
  (await api.get('/api/v1/namespaces/kube-system/endpoints/kube-dns', EndpointsSchema))?.subsets.flatMap(
    ({ addresses }) => addresses.map(({ ip }) => ip),
  ) ?? null

/**
 * Returns the addresses of up to three ready DNS pods, or null if there is no kube-dns Service. In older k3s
 * releases an agent may read only the deprecated Endpoints.
 */
const readDnsPods = async (context: K3sContext): Promise<readonly string[] | null> =>
  (await readFromSlices(context).catch(() => readFromEndpoints(context)))?.slice(0, 3) ?? null

const notAnswering = ({ server }: DnsQuery, evidence: string): CheckResult =>
  failed('DNSNotAnswering', { subject: server, evidence, graceMs: RESTART_MS })

/** The kernel looks for a route before kube-proxy's rules rewrite a Service's address. */
const lacksRoute = async ({ host }: K3sContext, { server }: DnsQuery): Promise<boolean> => {
  const address = parseCidr(`${server}/32`)
  // Another CNI may replace kube-proxy, and need no route.
  if (address?.family !== 4 || (await readPodNetworks(host)) === null) return false
  const routes = parseProcRoute((await host.files.text(absolutePath('/proc/net/route'))) ?? '')
  return !routes.some(({ base, mask }) => (address.base & BigInt(mask)) === BigInt(base))
}

const serviceFault = (reason: string, { server }: DnsQuery): CheckResult =>
  failed(reason, { subject: server, evidence: `no answer from ${server}`, graceMs: 15_000 })

/** The host's queries aren't a pod's, so their failure counts only where no policy may tell them apart. */
const explainPods = async (
  context: K3sContext,
  query: DnsQuery,
  pods: readonly string[],
): Promise<CheckResult> => {
  const outcomes = await Promise.all(pods.map((pod) => context.probes.resolve(pod, query.name)))
  const unanswered = pods.filter((_, index) => outcomes[index] === 'noAnswer')
  // The pod may have become ready only after the first query.
  if ((await context.probes.resolve(query.server, query.name)) === 'resolved') return PASSED
  if (unanswered.length === 0 && (await lacksRoute(context, query)))
    return serviceFault('ServiceRouteMissing', query)
  const suspects = unanswered.length > 0 ? unanswered : pods
  const effects = await Promise.all(suspects.map((pod) => readPolicyEffect(context, pod)))
  if (effects.includes('mayBlockHost'))
    return notApplicable('network policies may keep this host from querying CoreDNS, and still admit pods')
  if (unanswered.length === 0)
    return notAnswering(query, `CoreDNS answers at its pod's address, but not at ${query.server}`)
  const evidence = `the ready pod at ${unanswered.join(', ')} doesn't answer either`
  return effects.includes('blocksAll')
    ? failed('DNSBlockedByPolicy', { evidence, graceMs: RESTART_MS })
    : notAnswering(query, evidence)
}

const explainNoAnswer = async (context: K3sContext, query: DnsQuery): Promise<CheckResult> => {
  const pods = (await readDnsPods(context)) ?? []
  if (pods.length === 0) return notAnswering(query, 'the Service kube-dns has no ready pod')
  if (await lacksServiceRules(context, query.server.includes(':') ? 6 : 4))
    return serviceFault('ServiceRulesMissing', query)
  return (await isLocalCache(context, query))
    ? failed('DNSCacheNotAnswering', { subject: query.server, graceMs: RESTART_MS })
    : explainPods(context, query, pods)
}

/** Returns a result if there is no cluster DNS to query. Only a server knows whether there should be one. */
const checkDeployed = async (context: K3sContext): Promise<CheckResult | null> => {
  const isServer = context.role === 'server'
  if (isServer && !(await isComponentEnabled(context, { option: 'coredns', manifest: 'coredns' })))
    return notApplicable('coredns is disabled')
  if ((await readDnsPods(context)) !== null) return null
  return isServer
    ? failed('DNSServiceMissing', { graceMs: RESTART_MS })
    : notApplicable('the cluster has no kube-dns Service')
}

/** Checks that the cluster DNS resolves the Kubernetes API's name. While it does, the API isn't needed. */
export const createDnsCheck = (): K3sCheck => {
  let isWorking = false
  return async (context) => {
    const query = await readDnsQuery(context)
    if (query === null) return notApplicable("the kubelet's config names no cluster DNS")
    const absent = isWorking ? null : await checkDeployed(context)
    if (absent !== null) return absent
    const outcome = await context.probes.resolve(query.server, query.name)
    isWorking = outcome === 'resolved'
    if (outcome === 'noAnswer') return explainNoAnswer(context, query)
    return isWorking ? PASSED : failed('DNSLookupFailing', { subject: query.name, graceMs: 15_000 })
  }
}
