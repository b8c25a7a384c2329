// Times one tool on new hosts, which get k3s and its images from the lab's Internet.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runOrThrow } from '../../test/lab/command.ts'
import { nextK3sBinary } from '../../test/lab/drover/k3s-binary.ts'
import { publishFile } from '../../test/lab/drover/mock-releases.ts'
import { type OnlineQuickStart, openOnlineQuickStart } from '../../test/lab/drover/online-quick-start.ts'
import { OUTSIDE_HOSTS } from '../../test/lab/drover/outside-hosts.ts'
import { limitDownloads } from '../../test/lab/slow-line.ts'
import { until } from '../../test/lab/until.ts'
import { measureLeaderFailover } from '../ha/leader-failover.ts'
import { fetchAdminKubeconfig } from '../ha/start-probe.ts'
import { awaitCalm } from '../timeline.ts'
import { SERVER_COUNT, type Tool } from './tools.ts'

/** `mbit` limits the one line that all hosts share. */
export type Scene = { readonly agents: number; readonly mbit: number | null }

/** In seconds. The first three count from the bare hosts. */
export type Times = Readonly<Record<'ready' | 'ingress' | 'prompt' | 'upgrade' | 'writeGap', number>>

const WAIT = { limitMs: 900_000, everyMs: 2000 }
const PYTHON_PACKAGES =
  'python3-minimal python3.11-minimal libpython3.11-minimal libpython3.11-stdlib python3-apt'

const DEPLOY_SITE = `kubectl create deployment site --image busybox:lab -- sh -c 'echo first >/tmp/index.html; exec httpd -f -p 8080 -h /tmp'
kubectl expose deployment site --port 8080
kubectl create ingress site --rule '/*=site:8080'`

/** Ansible needs Python, which the hosts' image lacks. Every tool's hosts get this machine's. */
const addPython = async ({ lab, internet }: OnlineQuickStart): Promise<void> => {
  const archive = join(internet.folder, 'python.tar')
  const files = `dpkg -L ${PYTHON_PACKAGES} | grep ^/usr/; ldd /usr/bin/python3 | grep -o '/lib/[^ ]*' | sed 's|^|/usr|'`
  await runOrThrow([
    'sh',
    '-c',
    `{ ${files}; } | tar -chf ${archive} --no-recursion --ignore-failed-read -T -`,
  ])
  for (const { root } of lab.hosts())
    await runOrThrow(['tar', '-xf', archive, '--skip-old-files', '-C', root])
}

const awaitNodes = ({ lab, laptop }: OnlineQuickStart, version: string): Promise<true> => {
  const areReady = async (): Promise<true | null> => {
    const rows = (await laptop.sh('test -s .kube/config; kubectl get nodes --no-headers')).stdout.split('\n')
    return (
      rows.filter((row) => row.includes(' Ready ') && row.endsWith(version)).length === lab.hosts().length ||
      null
    )
  }
  return until(`all Nodes to be Ready with ${version}`, areReady, WAIT)
}

const awaitIngress = async ({ lab, laptop }: OnlineQuickStart): Promise<void> => {
  await laptop.must(DEPLOY_SITE)
  const request = `curl -fsm 2 http://${lab.hosts()[0]?.address ?? ''}/`
  await until('the Ingress', async () => (await laptop.sh(request)).stdout === 'first\n' || null, WAIT)
}

const startClock = async (): Promise<() => number> => {
  await awaitCalm()
  const began = performance.now()
  return () => (performance.now() - began) / 1000
}

const measureWriteGap = async ({ lab, laptop }: OnlineQuickStart): Promise<number> => {
  const servers = lab.hosts().slice(0, SERVER_COUNT)
  const kubeconfig = await fetchAdminKubeconfig({ adminDir: laptop.home }, lab.host('node-1'))
  return measureLeaderFailover({ lab }, servers, kubeconfig)
}

const measureOn = async (tour: OnlineQuickStart, tool: Tool, { mbit }: Scene): Promise<Times> => {
  const { lab, internet, k3s, type } = tour
  const next = await nextK3sBinary(internet.folder, k3s)
  const installer = readFileSync(process.env['K3S_INSTALL_SH'] ?? '')
  publishFile(internet, `https://${OUTSIDE_HOSTS.installer}/install.sh`, installer)
  await addPython(tour)
  const commands = await tool.setUp(tour, process.env[tool.variable ?? ''] ?? '')
  if (mbit !== null) await limitDownloads(lab, mbit)
  const sinceBare = await startClock()
  // As in a second terminal, because a command may end before the Nodes are Ready, or long after.
  const nodes = awaitNodes(tour, k3s.version)
  const [ready, ingress, prompt] = await Promise.all([
    nodes.then(sinceBare),
    nodes.then(() => awaitIngress(tour)).then(sinceBare),
    type(commands.bringUp(k3s.version)).then(sinceBare),
  ])
  const sinceUpgrade = await startClock()
  await type(commands.upgrade(next.version))
  const upgrade = await awaitNodes(tour, next.version).then(sinceUpgrade)
  return { ready, ingress, prompt, upgrade, writeGap: await measureWriteGap(tour) }
}

export const measureTool = async (tool: Tool, scene: Scene): Promise<Times> => {
  const hosts = Array.from({ length: SERVER_COUNT + scene.agents }, (_, at) => ({
    name: `node-${String(at + 1)}`,
  }))
  const tour = await openOnlineQuickStart({ name: 'bench-peers', hosts })
  return measureOn(tour, tool, scene).finally(tour.close)
}
