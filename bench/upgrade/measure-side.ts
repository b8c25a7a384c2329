// Brings five hosts up behind one line, and upgrades them: either with Drover, or with a script.
import { join } from 'node:path'
import { K3S_RELEASES_URL, k3sBinaryAssetName, k3sReleaseUrl } from '@drover/protocol'
import { nativeArch } from '../../scripts/package/arches.ts'
import { type K3sBinary, nextK3sBinary } from '../../test/lab/drover/k3s-binary.ts'
import {
  connectToLabInternet,
  type LabInternet,
  startLabInternet,
} from '../../test/lab/drover/lab-internet.ts'
import { pushArchives, startRegistry } from '../../test/lab/drover/mock-registry.ts'
import { countDownloads, publishK3s } from '../../test/lab/drover/mock-releases.ts'
import { registryArchives } from '../../test/lab/drover/online-quick-start.ts'
import { kubectl, startTestPod } from '../../test/lab/drover/pods.ts'
import { openSite, type Site } from '../../test/lab/drover/site.ts'
import type { Host } from '../../test/lab/host.ts'
import { limitDownloads } from '../../test/lab/slow-line.ts'
import { longestGap } from '../ha/gaps.ts'
import { fetchAdminKubeconfig, startApiProbe, startWebProbe } from '../ha/start-probe.ts'
import {
  installClusterManually,
  type ManualInstallInputs,
  type ManualNode,
  prepareManualInstall,
  upgradeClusterManually,
} from '../manual-install.ts'
import { k3sLabelOf } from '../on-site.ts'
import { timeWithTimeline } from '../timeline.ts'

const SERVERS = ['server-1', 'server-2', 'server-3'] as const
const AGENTS = ['agent-1', 'agent-2'] as const
const HOSTS = [...SERVERS, ...AGENTS]
const WEB_PORT = 8088
const LIMIT = { timeoutMs: 1_200_000 }

export type Side = 'Drover' | 'script'

/** `pullSeconds` adds up the kubelets' pulls, which overlap each other, and may outlast the command. */
type Phase = { readonly seconds: number; readonly downloads: number; readonly pullSeconds: number }
type Gaps = { readonly writeGapSeconds: number; readonly webGapSeconds: number }
export type SideResult = Gaps & { readonly bringUp: Phase; readonly upgrade: Phase; readonly k3s: string }

type Installer = Readonly<Record<'bringUp' | 'upgrade', (k3s: K3sBinary) => Promise<unknown>>>

const setUpDrover = async (site: Site, { caFile }: LabInternet): Promise<Installer> => {
  await site.killCoordinator()
  await site.startCoordinator({ NODE_EXTRA_CA_CERTS: caFile })
  await Promise.all(HOSTS.map((name) => site.join(site.lab.host(name)).then(() => site.inventory(name))))
  const apply = ({ version }: K3sBinary): Promise<string> => {
    const spec = `cluster: upgraded
k3s: { version: ${version} }
servers: { names: [${SERVERS.join(', ')}] }
agents: { names: [${AGENTS.join(', ')}] }`
    return site.must(['apply', '-f', site.spec('upgraded', spec), '--yes', '--wait'], LIMIT)
  }
  return { bringUp: apply, upgrade: apply }
}

const setUpScript = ({ lab, url }: Site): Installer => {
  const nodeOf = (name: string): ManualNode => {
    const host = lab.host(name)
    const peer =
      name === SERVERS[0] ? 'cluster-init: true' : `server: https://${lab.host(SERVERS[0]).address}:6443`
    const config = `token-file: /etc/rancher/k3s/token\nnode-ip: ${host.address}\n${peer}`
    return { host, role: name.startsWith('server') ? 'server' : 'agent', config }
  }
  const nodes = [nodeOf(SERVERS[0]), ...HOSTS.slice(1).map(nodeOf)] as const
  const inputsFor = (k3s: K3sBinary): ManualInstallInputs => ({
    ...prepareManualInstall({ k3s, url }),
    url: k3sReleaseUrl(K3S_RELEASES_URL, k3s.version, k3sBinaryAssetName(nativeArch())),
  })
  return {
    bringUp: (k3s) => installClusterManually(nodes, inputsFor(k3s)),
    upgrade: (k3s) => upgradeClusterManually(nodes, inputsFor(k3s), k3s.version),
  }
}

/** Limits everything that the site receives from the lab's Internet. */
const openInternet = async ({ lab, adminDir }: Site, mbit: number | null): Promise<LabInternet> => {
  const internet = await startLabInternet(lab, { folder: join(adminDir, 'internet') })
  await Promise.all([connectToLabInternet(internet), startRegistry(internet)])
  await pushArchives(internet, registryArchives())
  if (mbit !== null) await limitDownloads(lab, mbit)
  return internet
}

const AWAIT_COMPONENTS = `until k3s kubectl -n kube-system get deployment traefik; do sleep 3; done
until k3s kubectl -n kube-system rollout status deployment,daemonset; do sleep 3; done`

/** Waits for the packaged components, and returns the time of all pulls so far. */
const awaitPulls = async (server: Host): Promise<number> => {
  await server.must(AWAIT_COMPONENTS, LIMIT)
  const events = await kubectl(server, [
    'get',
    'events',
    '-n',
    'kube-system',
    '--field-selector=reason=Pulled',
  ])
  return [...events.matchAll(/" in (?:(\d+)m)?([\d.]+)(m?s) /g)].reduce(
    (sum, [, minutes = 0, rest, unit]) =>
      sum + Number(minutes) * 60 + Number(rest) / (unit === 'ms' ? 1000 : 1),
    0,
  )
}

/** Starts one web replica on each agent, on a host port, and returns their addresses. */
const startWebReplicas = async ({ lab }: Site): Promise<readonly string[]> => {
  const agents = AGENTS.map((name) => lab.host(name))
  for (const [index, on] of agents.entries())
    await startTestPod({ on, server: lab.host(SERVERS[0]), isReal: true, index, hostPorts: [WEB_PORT] })
  return agents.map(({ address }) => `${address}:${String(WEB_PORT)}`)
}

/**
 * Probes the API and the workload until the returned function is called. Writes go through every server,
 * because a restarting server refuses them and real clients fail over to another.
 */
const startProbes = async (site: Site): Promise<() => Gaps> => {
  const web = startWebProbe(site, await startWebReplicas(site))
  const writers = await Promise.all(
    SERVERS.map((name) => site.lab.host(name)).map(async (server) =>
      startApiProbe(site, server, {
        kubeconfig: await fetchAdminKubeconfig(site, server),
        mode: 'write',
        keeps: true,
      }),
    ),
  )
  return () => {
    for (const probe of [...writers, web]) probe.stop()
    const writes = writers.flatMap(({ times }) => times)
    return {
      writeGapSeconds: longestGap(writes, Date.now()) / 1000,
      webGapSeconds: longestGap(web.times, Date.now()) / 1000,
    }
  }
}

const measureOn = async (site: Site, side: Side, mbit: number | null): Promise<SideResult> => {
  const internet = await openInternet(site, mbit)
  const installer = side === 'Drover' ? await setUpDrover(site, internet) : setUpScript(site)
  const measurePhase = async (work: keyof Installer, k3s: K3sBinary, before?: Phase): Promise<Phase> => {
    publishK3s(internet, k3s)
    return {
      seconds: await timeWithTimeline(site, () => installer[work](k3s)),
      downloads: countDownloads(internet.requests()).k3s - (before?.downloads ?? 0),
      pullSeconds: (await awaitPulls(site.lab.host(SERVERS[0]))) - (before?.pullSeconds ?? 0),
    }
  }
  const bringUp = await measurePhase('bringUp', site.k3s)
  const stopProbes = await startProbes(site)
  const upgrade = await measurePhase('upgrade', await nextK3sBinary(site.adminDir, site.k3s), bringUp)
  return { bringUp, upgrade, ...stopProbes(), k3s: k3sLabelOf(site) }
}

export const measureSide = async (side: Side, mbit: number | null): Promise<SideResult> => {
  const hosts = Object.fromEntries(HOSTS.map((name) => [name, null]))
  const site = await openSite({ name: 'bench-upgraded', hosts, images: false, importsK3s: false })
  try {
    return await measureOn(site, side, mbit)
  } finally {
    await site.close()
  }
}
