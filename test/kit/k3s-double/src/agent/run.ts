import { objectAt } from '../api/kube-object.ts'
import { existsSync } from 'node:fs'
import { readLedger } from '../../ledger.ts'
import { parseToken, readConfiguredToken } from '../config/token.ts'
import type { K3sOptions } from '../config/options.ts'
import { checkFlannelInterface, chooseNodeIp } from '../kubelet/addresses.ts'
import { importImages } from '../kubelet/images.ts'
import { startKubelet } from '../kubelet/kubelet.ts'
import { openNodePorts } from '../kubelet/ports.ts'
import { hasStaticPod, prepareNode, startPod, unpackRelease } from '../kubelet/side-effects.ts'
import { FatalError } from '../log.ts'
import { PACKAGED_ADD_ONS } from '../server/supervisor.ts'
import { waitForTokenFiles } from '../token-files.ts'
import { longVersion, pause, type FakeK3sContext } from '../context.ts'
import { type ServerAccess, sendRequest } from './client.ts'
import { readKubeletCertificate, waitForCredentials } from './credentials.ts'
import { type LoadBalancer, startLoadBalancer } from './load-balancer.ts'
import { fetchClusterCa } from './trust.ts'

async function waitForTrust(
  context: FakeK3sContext,
  from: { url: string; shown: string; token: string },
): Promise<string | undefined> {
  const token = parseToken(from.token)
  while (!context.stopping.aborted) {
    try {
      return await fetchClusterCa(from.url, token, context.log)
    } catch (error) {
      context.log(
        'error',
        `Failed to validate connection to cluster at ${from.shown}: ${error instanceof Error ? error.message : String(error)}`,
      )
      await pause(context, context.settings.retryMs)
    }
  }
  return undefined
}

async function readServers(access: ServerAccess): Promise<string[]> {
  const answer = await sendRequest(access, { path: '/v1-k3s/apiservers' }).catch(() => undefined)
  if (answer?.status !== 200) return []
  const list: unknown = JSON.parse(answer.body)
  return Array.isArray(list) ? list.filter((item) => typeof item === 'string') : []
}

/** Polls the server list, so the load balancer also uses servers that join later. */
async function refreshServers(
  context: FakeK3sContext,
  access: ServerAccess,
  balancer: LoadBalancer,
): Promise<void> {
  while (!context.stopping.aborted) {
    await pause(context, context.settings.heartbeatMs)
    balancer.update(await readServers(access))
  }
}

function checkArguments(context: FakeK3sContext, options: K3sOptions): { url: string; token: string } {
  const token = readConfiguredToken(options, '') ?? ''
  const url = options.one('server') ?? ''
  if (token === '' && readKubeletCertificate(context) === undefined)
    throw new FatalError('Error: --token is required')
  if (url === '') throw new FatalError('Error: --server is required')
  return { url, token }
}

function recordWipe(context: FakeK3sContext): void {
  const last = readLedger(context.paths.ledger).findLast(
    (line) => line.event === 'registered' || line.event === 'wiped',
  )
  if (last?.event === 'registered' && !existsSync(`${context.paths.agent}/client-kubelet.crt`))
    context.note({ event: 'wiped', role: 'agent' })
}

/** True if the server's configuration enables a packaged add-on, in which case pods may be scheduled here. */
const hasAddOns = (config: unknown): boolean =>
  PACKAGED_ADD_ONS.some((name) => objectAt(config, 'Disables')[name] !== true)

/**
 * Runs an agent until it signals READY, by which time its Node is registered. It never exits because a server
 * is unreachable.
 */
export async function runAgent(
  context: FakeK3sContext,
  options: K3sOptions,
  ready: () => void,
): Promise<void> {
  recordWipe(context)
  context.note({ event: 'start', role: 'agent', pid: process.pid })
  if (unpackRelease(context)) await pause(context, context.settings.unpackMs)
  context.reached('unpacked')
  await waitForTokenFiles(context, options)
  const { url, token } = checkArguments(context, options)
  const ip = chooseNodeIp(options)
  context.log('info', `Starting k3s agent ${longVersion(context.version)}`)
  const balancer = await startLoadBalancer(context, url)
  const ca = await waitForTrust(context, { url: balancer.url, shown: url, token })
  if (ca === undefined) return
  const secret = parseToken(token).secret
  const access: ServerAccess = { url: balancer.url, ca, basic: `node:${secret}` }
  const config = await waitForCredentials({ context, access, ip }, context.settings.configRetryMs)
  if (config === undefined) return
  checkFlannelInterface(options)
  context.log('info', `Logging containerd to ${context.paths.agent}/containerd/containerd.log`)
  context.log('info', 'Getting list of apiserver endpoints from server')
  const addresses = await readServers(access)
  context.log('info', `Got apiserver addresses from supervisor: [${addresses.join(' ')}]`)
  balancer.update(addresses)
  context.log('info', 'containerd is now running')
  importImages(context)
  const certificate = readKubeletCertificate(context)
  if (certificate === undefined) throw new FatalError('Error: the kubelet certificate was not written')
  await startKubelet({ context, options, ip }, { url: balancer.url, ca, certificate })
  prepareNode(context, '10.42.1.0/24')
  const given: unknown = JSON.parse(config.body)
  if (hasStaticPod(context) || hasAddOns(given)) startPod(context)
  await openNodePorts(ip)
  context.reached('before-ready')
  context.log('info', 'k3s agent is up and running')
  ready()
  void refreshServers(context, access, balancer)
}
