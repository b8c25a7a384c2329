// The quick start's cluster with a virtual IP and a shop, and what the shop's users see when a host dies.
import { type ChildProcess, spawn } from 'node:child_process'
import { appendFileSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { Host } from '../host.ts'
import { limitMemory } from '../sickness.ts'
import { until } from '../until.ts'
import { kubectl } from './pods.ts'
import { openQuickStart, type QuickStart } from './quick-start.ts'
import { POD_TARGETS, shopObjects } from './shop-objects.ts'
import { VIP_PROVIDER, vipPackagesFor } from './vip.ts'

export const VIP = '10.0.0.50'
const PROBE = fileURLToPath(new URL('shop-probe.ts', import.meta.url))
const WAIT = { limitMs: 600_000, everyMs: 2000 }
/** Five seconds of requests. */
const STEADY_REQUESTS = 20
const IMAGES = ['busybox', 'coredns', 'klipper-helm', 'klipper-lb', 'traefik']

/** Says what this machine lacks to run the shop, or returns null. */
export const missingForShop = (): string | null => {
  const { K3S_BIN: binary = '', K3S_IMAGES: folder = '' } = process.env
  const archives = IMAGES.map((name) => `${name}.tar`)
  const isComplete = binary !== '' && archives.every((name) => existsSync(join(folder, name)))
  return isComplete ? null : `needs K3S_BIN, and ${archives.join(', ')} in K3S_IMAGES`
}

const specPathOf = (tour: QuickStart): string => join(tour.laptop.home, 'drover/home.yaml')

/** Follows the README on three hosts, and adds a virtual IP. */
export const openShopCluster = async (name: string, memoryMb?: number): Promise<QuickStart> => {
  const installed = vipPackagesFor(VIP_PROVIDER)
  const hosts = ['one', 'two', 'three'].map((host) => ({ name: host, installed }))
  const tour = await openQuickStart({ name, hosts })
  try {
    if (memoryMb !== undefined)
      for (const host of tour.lab.hosts()) await limitMemory(tour.lab, host, memoryMb)
    await tour.type(tour.blocks.install)
    await tour.type(`${tour.blocks.up} --yes`)
    appendFileSync(specPathOf(tour), `vip: { address: ${VIP}, by: ${VIP_PROVIDER} }\n`)
    await tour.type('drover apply -f home.yaml --yes --wait')
    return tour
  } catch (error) {
    await tour.close()
    throw error
  }
}

/** Turns off defaults. */
export const turnOff = async (
  tour: QuickStart,
  ...fields: readonly ('workloadFailover' | 'reserveMemory')[]
): Promise<void> => {
  appendFileSync(specPathOf(tour), fields.map((field) => `${field}: false\n`).join(''))
  await tour.type('drover apply -f home.yaml --yes --wait')
}

export type PodRow = {
  readonly name: string
  readonly node: string
  readonly ip: string
  readonly isReady: boolean
  readonly isDeleted: boolean
}

const POD_COLUMNS = `{range .items[*]}{.metadata.name},{.spec.nodeName},{.status.podIP},{.status.conditions[?(@.type=="Ready")].status},{.metadata.deletionTimestamp}{"\\n"}{end}`

export const listPodRows = async (server: Host, selector: string): Promise<readonly PodRow[]> =>
  (await kubectl(server, ['get', 'pods', '-A', '-l', selector, '-o', `jsonpath=${POD_COLUMNS}`]))
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const [name = '', node = '', ip = '', ready, deletedAt] = line.split(',')
      return { name, node, ip, isReady: ready === 'True', isDeleted: deletedAt !== '' }
    })

/** Waits until CoreDNS and Traefik each have this many pods, all ready and on different Nodes. */
export const waitForSpread = async (server: Host, replicas: number): Promise<void> => {
  const isSpread = async (selector: string): Promise<boolean> => {
    const pods = await listPodRows(server, selector).catch(() => [])
    const nodes = new Set(pods.filter((pod) => pod.isReady && !pod.isDeleted).map(({ node }) => node))
    return pods.length === replicas && nodes.size === replicas
  }
  for (const selector of ['k8s-app=kube-dns', 'app.kubernetes.io/name=traefik'])
    await until(`${String(replicas)} of ${selector}`, async () => (await isSpread(selector)) || null, {
      ...WAIT,
      saw: () => kubectl(server, ['get', 'pods', '-A', '-o', 'wide']),
    })
}

/** Deploys the shop anew, so that each of its workloads has a pod on this host. */
export const deployShop = async (host: Host): Promise<void> => {
  await kubectl(host, ['delete', 'deployments,statefulsets', '-l', 'part=shop', '--cascade=foreground'])
  await kubectl(host, ['apply', '-f', '-'], shopObjects(host.name))
  const isUp = async (): Promise<true | null> => {
    const pods = await listPodRows(host, 'app in (shop,stock,single,ledger,client)')
    return (pods.length === 9 && pods.every(({ isReady }) => isReady)) || null
  }
  await until('the shop', isUp, { ...WAIT, saw: () => kubectl(host, ['get', 'pods', '-o', 'wide']) })
}

export type Figure = keyof typeof POD_TARGETS | 'ingress'
type Request = { readonly figure: Figure; readonly startedAt: number; readonly isOk: boolean }

/** The path on this machine of the network namespace of a host's `client` pod. */
const clientNetworkOf = (host: Host): Promise<string> =>
  until(`the client on ${host.name}`, async () => {
    const { ip = 'none' } =
      (await listPodRows(host, 'app=client')).find(({ node }) => node === host.name) ?? {}
    const found = await host.must(
      `for ns in $(ip netns list | cut -d' ' -f1); do ip -n "$ns" addr | grep -q ' ${ip}/' && echo "$ns"; done; true`,
    )
    return found === '' ? null : `/proc/${String(host.leader())}/root/run/netns/${found.trim()}`
  })

export type ShopProbes = {
  /** Waits until the latest requests of every probe have succeeded, all of which began after `since`. */
  readonly waitUntilSteady: (since: number) => Promise<void>
  /** Returns the seconds from `since` to the start of the last failed request of each kind. */
  readonly errorsAfter: (since: number) => Readonly<Record<Figure, number>>
  /** Lists, for each kind of request, the seconds after `since` in which one failed. */
  readonly describeFailures: (since: number) => string
  readonly stop: () => void
}

/** Probes from a pod on each of these hosts, and through the virtual IP from outside the cluster. */
export const startShopProbes = async (tour: QuickStart, hosts: readonly Host[]): Promise<ShopProbes> => {
  const options = { stdio: ['ignore', 'pipe', 'inherit'] as ['ignore', 'pipe', 'inherit'] }
  const targets = Object.entries(POD_TARGETS).map((pair) => pair.join('='))
  const networks = await Promise.all(hosts.map(clientNetworkOf))
  const children: readonly ChildProcess[] = [
    tour.lab.admin.spawn([process.execPath, PROBE, `ingress=http://${VIP}/cgi-bin/order`], options),
    ...networks.map((path) =>
      spawn('nsenter', [`--net=${path}`, process.execPath, PROBE, ...targets], options),
    ),
  ]
  const requests: Request[] = []
  for (const { stdout } of children)
    if (stdout !== null)
      createInterface({ input: stdout }).on('line', (line) => {
        const [figure, startedAt, result] = line.split(' ')
        requests.push({ figure: figure as Figure, startedAt: Number(startedAt), isOk: result === 'ok' })
      })
  const after = (since: number, figure: Figure): readonly Request[] =>
    requests.filter((request) => request.figure === figure && request.startedAt >= since)
  const lastError = (since: number, figure: Figure): number =>
    (after(since, figure).findLast(({ isOk }) => !isOk)?.startedAt ?? since) - since
  const figures: readonly Figure[] = ['dns', 'service', 'single', 'ingress']
  const isSteady = (since: number, figure: Figure): boolean =>
    after(since + lastError(since, figure) + 1, figure).length > STEADY_REQUESTS * hosts.length
  const errorsAfter: ShopProbes['errorsAfter'] = (since) =>
    Object.fromEntries(figures.map((figure) => [figure, lastError(since, figure) / 1000])) as never
  return {
    errorsAfter,
    describeFailures: (since) =>
      figures
        .map((figure) => {
          const failed = after(since, figure).filter(({ isOk }) => !isOk)
          const seconds = new Set(failed.map(({ startedAt }) => Math.floor((startedAt - since) / 1000)))
          return `${figure} in the seconds [${[...seconds].join(' ')}]`
        })
        .join(', '),
    waitUntilSteady: async (since) => {
      const saw = (): Promise<string> => Promise.resolve(JSON.stringify(errorsAfter(since)))
      await until('steady answers', () => figures.every((one) => isSteady(since, one)) || null, {
        ...WAIT,
        saw,
      })
    },
    stop: () => children.forEach((child) => child.kill('SIGKILL')),
  }
}

export const othersOf = ({ lab }: QuickStart, host: Host): readonly [Host, ...Host[]] =>
  lab.hosts().filter(({ name }) => name !== host.name) as [Host, ...Host[]]

/**
 * Returns the host that leads the controller manager. Its death is the slowest, because another must take
 * over.
 */
export const findControllerLeader = async ({ lab }: QuickStart): Promise<Host> => {
  const holder = ['-n', 'kube-system', 'get', 'lease', 'kube-controller-manager', '-o']
  const identity = await kubectl(lab.host('one'), [...holder, 'jsonpath={.spec.holderIdentity}'])
  return lab.host(identity.replace(/_.*/, ''))
}

/** Cuts the power of a host that has a pod of every workload. Resolves once the shop answers steadily again. */
export const cutPowerUnderShop = async (
  tour: QuickStart,
  victim: Host,
): Promise<Readonly<Record<Figure, number>>> => {
  await deployShop(victim)
  const probes = await startShopProbes(tour, othersOf(tour, victim))
  try {
    await probes.waitUntilSteady(Date.now())
    const cutAt = Date.now()
    await victim.powerCut()
    await probes.waitUntilSteady(cutAt)
    process.stdout.write(`failed requests without ${victim.name}: ${probes.describeFailures(cutAt)}\n`)
    return probes.errorsAfter(cutAt)
  } finally {
    probes.stop()
  }
}

/** Boots a host, and waits until all Nodes are Ready and no pod of the shop is left Terminating. */
export const bootUnderShop = async (host: Host): Promise<void> => {
  await host.boot()
  const isBack = async (): Promise<true | null> => {
    const { stdout } = await host.sh('systemctl -q is-active k3s && k3s kubectl get nodes,pods --no-headers')
    return (stdout !== '' && !/NotReady|Terminating|Unknown/.test(stdout)) || null
  }
  await until(`${host.name} to be back`, isBack, WAIT)
}
