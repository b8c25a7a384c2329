// The quick start's cluster with the applications, their client, and an admin who gets the alerts.
import { deployApplications } from '../applications/deploy.ts'
import { buildImages, preloadImages } from '../applications/images.ts'
import { startDhcp, switchToDhcp } from '../dhcp.ts'
import { changeSpec, pasteDumpLine } from '../drover/application-operations.ts'
import { startRequestRecorder } from '../drover/host-loss.ts'
import { nextK3sBinary } from '../drover/k3s-binary.ts'
import { openQuickStart, type QuickStart } from '../drover/quick-start.ts'
import { VIP } from '../drover/shop.ts'
import { HOST_MEMORY_MB } from '../drover/sick-shop.ts'
import { VIP_PROVIDER, vipPackagesFor } from '../drover/vip.ts'
import { provideRestic, typeAndAgree } from '../drover/walkthrough.ts'
import type { Host } from '../host.ts'
import { limitMemory } from '../sickness.ts'
import { until } from '../until.ts'
import { noObservations, type Observations, timeOf } from './promises.ts'

const installed = vipPackagesFor(VIP_PROVIDER)

export const log = (text: string): void => console.log(`${timeOf(Date.now())} ${text.trimEnd()}`)

export const bootHosts = (): Promise<QuickStart> =>
  openQuickStart({ name: 'endurance', hosts: ['one', 'two', 'three'].map((name) => ({ name, installed })) })

const recordRequest = ({ alerts, heartbeats }: Observations, line: string): void => {
  if (line.startsWith('GET /ping')) heartbeats.push(Date.now())
  if (!line.startsWith('POST /hook')) return
  const body = line.slice(line.indexOf('{'))
  const { type, cause, sentence } = JSON.parse(body) as Record<'type' | 'cause' | 'sentence', string>
  log(`alert ${type}: ${sentence}`)
  if (type === 'begun') alerts.push({ cause, from: Date.now(), to: Infinity })
  if (type === 'over') for (const alert of alerts) if (alert.cause === cause) alert.to = Date.now()
}

/** Repeats a command, such as one of kubectl while its server is down. */
export const typeUntilSuccess = ({ type }: QuickStart, line: string): Promise<string> =>
  until(line, () => type(line).catch(() => null), {
    limitMs: 300_000,
    everyMs: 3000,
    saw: () => type(`${line} 2>&1 || true`),
  })

export const setUpSite = async (tour: QuickStart) => {
  const { lab, laptop } = tour
  const seen = noObservations()
  const { url } = startRequestRecorder(lab, (line) => recordRequest(seen, line))
  const router = await startDhcp(lab)
  const leases: Record<string, string> = {}
  const images = await buildImages(laptop.home)
  const next = await nextK3sBinary(laptop.home, tour.k3s)

  const equip = async (host: Host): Promise<void> => {
    await preloadImages(host, images)
    await host.must('systemctl enable ssh')
    await limitMemory(lab, host, HOST_MEMORY_MB)
  }
  /** Types a command on the admin's terminal, and agrees to its questions. */
  const type = async (line: string): Promise<string> => {
    log(`$ ${line}`)
    const screen = await typeAndAgree(tour, line)
    log(screen.trimEnd().split('\n').slice(-3).join('\n'))
    return screen
  }
  const admin = { tour, type }

  await Promise.all([tour.type(tour.blocks.install), ...lab.hosts().map(equip)])
  const alerting = `--alert-url ${url}/hook --heartbeat-url ${url}/ping`
  await type(`${tour.blocks.up} ${alerting} --recovery-key-file recovery.key`)
  await changeSpec(admin, `vip: { address: ${VIP}, by: ${VIP_PROVIDER} }`)
  await provideRestic(tour)
  const applications = await deployApplications(tour, 'two')
  await pasteDumpLine(admin)
  const stopClient = applications.client.keepWriting(VIP, ({ collection, from, isAcknowledged }) => {
    if (collection === 'users') seen.orders.push({ at: from, isAcknowledged })
  })

  return {
    ...admin,
    seen,
    applications,
    stopClient,
    next,
    servers: lab.hosts(),
    /** The host gets this address at its next boot. */
    changeLease: (host: Host): Promise<void> => {
      const last = Math.max(100, ...Object.values(leases).map((address) => Number(address.split('.')[3])))
      leases[host.name] = `10.0.0.${String(last + 1)}`
      return router.assign(leases)
    },
    addMachine: async (): Promise<Host> => {
      const host = await lab.addHost({
        name: `host-${String(lab.hosts().length + 1)}`,
        installed,
        k3sReal: true,
      })
      await router.assign(leases)
      await Promise.all([switchToDhcp(host), laptop.trust(host), equip(host)])
      return host
    },
  }
}

export type Site = Awaited<ReturnType<typeof setUpSite>>
