import { parseCidr } from '@drover/protocol'
import { kubeletArgOf } from '@drover/protocol/systems'
import { absolutePath } from '../../host/path.ts'
import { type CheckResult, failed, type K3sCheck, type K3sContext, notApplicable, PASSED } from '../check.ts'
import { EndpointSliceListSchema, EndpointsSchema } from '../kube-objects.ts'
import { isComponentEnabled } from './packaged-components.ts'
import { readPolicyEffect } from './dns-policies.ts'
import { readPodNetworks } from './flannel.ts'
import { AGENT_FOLDER } from '../kube-api.ts'
import type { ReadOnlyTool, RunResult } from '../../host/tools.ts'
import { readRoutes } from '../../host/read/network.ts'

const PROXY_MODE_URL = 'http://127.0.0.1:10249/proxyMode'

/** Runs the host's tool or k3s's bundled one, whichever k3s uses. Null if there is neither. */
const runAsK3sWould = async (
  { host: { tools }, settings }: K3sContext,
  name: 'iptables' | 'ip6tables' | 'nft',
  args: readonly string[],
): Promise<RunResult | null> => {
  const both: readonly ReadOnlyTool[] = [name, `k3s/${name}`]
  for (const tool of settings['prefer-bundled-bin']?.[0] === 'true' ? both.toReversed() : both)
    if (await tools.has(tool)) return tools.read(tool, args)
  return null
}

const lacksIptablesRules = async (context: K3sContext, family: 4 | 6): Promise<boolean> => {
  const list = (chain: string) =>
    runAsK3sWould(context, family === 4 ? 'iptables' : 'ip6tables', ['-t', 'nat', '-S', chain])
  const output = await list('OUTPUT')
  if (output?.code !== 0) return false
  if (!output.stdout.includes('-j KUBE-SERVICES')) return true
  const services = await list('KUBE-SERVICES')
  return services?.code === 0 && !services.stdout.includes('-j KUBE-SVC-')
}

const lacksNftablesRules = async (context: K3sContext): Promise<boolean> => {
  const tables = await runAsK3sWould(context, 'nft', ['list', 'tables'])
  return tables?.code === 0 && !tables.stdout.includes(' kube-proxy')
}

/**
 * True only if kube-proxy runs on this host and its rules were seen to be missing. The test is strict because
 * this fault makes the next apply restart k3s. kube-proxy is asked directly, because an agent's own settings
 * don't show whether it is disabled or replaced.
 */
const lacksServiceRules = async (context: K3sContext, family: 4 | 6): Promise<boolean> => {
  const mode = (await context.probes.request({ url: PROXY_MODE_URL, timeoutMs: 2_000 }))?.body
  if (mode === 'iptables') return lacksIptablesRules(context, family)
  if (mode === 'nftables') return lacksNftablesRules(context)
  if (mode !== 'ipvs') return false
  return (await context.host.files.text(absolutePath('/proc/net/ip_vs')))?.includes('\nTCP ') === false
}

/** k3s writes the cluster's DNS address and domain here, also on an agent, and copies the user's files here. */
const DROP_INS = `${AGENT_FOLDER}/etc/kubelet.conf.d`
/** k3s's copy of the kubelet's `config-dir`. */
const COPIED_FOLDER = '20-cli-config-dir'

type DnsQuery = { readonly server: string; readonly name: string }

/** Returns the texts of the kubelet's drop-ins, in the order in which it applies them. */
const readDropIns = async (
  { files }: Pick<K3sContext['host'], 'files'>,
  folder: string,
): Promise<readonly string[]> => {
  const texts: string[] = []
  for (const name of ((await files.list(absolutePath(folder))) ?? []).toSorted()) {
    if (name.endsWith('.conf')) texts.push((await files.text(absolutePath(`${folder}/${name}`))) ?? '')
    else if (name === COPIED_FOLDER) texts.push(...(await readDropIns({ files }, `${folder}/${name}`)))
  }
  return texts
}

/** Returns the lookup that a pod on this host would make, or null if the kubelet gives pods no DNS address. */
const readDnsQuery = async ({ host, settings }: K3sContext): Promise<DnsQuery | null> => {
  const text = (await readDropIns(host, DROP_INS)).join('\n').replaceAll(/#.*/g, '')
  const effective = (flag: string, field: RegExp): string | undefined =>
    kubeletArgOf(settings['kubelet-arg'], flag)?.split(',')[0] ?? [...text.matchAll(field)].at(-1)?.[1]
  const server = effective('cluster-dns', /\bclusterDNS"?:[\s["'-]*([\da-fA-F]*[:.][\da-fA-F:.]+)?/g) ?? ''
  const domain = effective('cluster-domain', /\bclusterDomain"?: *["']?([\w.-]+)/g) ?? 'cluster.local'
  return server === '' ? null : { server, name: `kubernetes.default.svc.${domain}` }
}

/**
 * True if the address belongs to a cache on this host, such as NodeLocal DNSCache, which may take over the
 * Service's own. In IPVS mode, kube-proxy puts every Service's address on kube-ipvs0.
 */
const isLocalCache = async ({ host }: K3sContext, { server }: DnsQuery): Promise<boolean> => {
  if (server.startsWith('169.254.')) return true
  const { stdout } = await host.tools.read('ip', ['-o', 'address', 'show', 'to', server])
  return stdout.split('\n').some((line) => /^\d+: (?!kube-ipvs0 )/.test(line))
}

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
  const routes = await readRoutes(host)
  return !routes.some(({ base, mask }) => (address.base & BigInt(mask)) === BigInt(base))
}

const serviceFault = (reason: string, { server }: DnsQuery): CheckResult =>
  failed(reason, { subject: server, evidence: `no answer from ${server}`, graceMs: 15_000 })

/**
 * Explains a failed lookup by querying the DNS pods directly. The queries come from the host, so a failure
 * counts only if no network policy could treat the host differently from a pod.
 */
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

/**
 * Returns a result if there is no cluster DNS to query, and otherwise null. Only a server knows whether
 * cluster DNS should be deployed.
 */
const checkDeployed = async (context: K3sContext): Promise<CheckResult | null> => {
  const isServer = context.role === 'server'
  if (isServer && !(await isComponentEnabled(context, { option: 'coredns', manifest: 'coredns' })))
    return notApplicable('coredns is disabled')
  if ((await readDnsPods(context)) !== null) return null
  return isServer
    ? failed('DNSServiceMissing', { graceMs: RESTART_MS })
    : notApplicable('the cluster has no kube-dns Service')
}

/**
 * Checks that the cluster DNS resolves the Kubernetes API's name. While lookups succeed, the check makes no
 * API requests.
 */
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
