// What happens to the cluster. Each event ends its own fault, and its delays are that fault's length.
import { setTimeout as delay } from 'node:timers/promises'
import { CLAIMS } from '../applications/writes.ts'
import {
  changeSpec,
  parseStatedLosses,
  restoreDeletedIngresses,
  restoreVolume,
} from '../drover/application-operations.ts'
import { awaitStatus } from '../drover/sick-shop.ts'
import type { Host } from '../host.ts'
import { leakingPodOn, setFrozen } from '../sickness.ts'
import { until } from '../until.ts'
import { OUTAGE_LIMIT_MS } from './promises.ts'
import { type Site, typeUntilSuccess } from './site.ts'

type Event = (site: Site, host: Host) => Promise<unknown>

const SHORT_MS = 20_000
/** Long enough to need an alert. */
const LONG_MS = OUTAGE_LIMIT_MS + 15_000

const cutPower = async (hosts: readonly Host[], ms: number): Promise<void> => {
  await Promise.all(hosts.map((host) => host.powerCut()))
  await delay(ms)
  await Promise.all(hosts.map((host) => host.boot()))
}

const plannedStop =
  (event: Event): Event =>
  async (site, host) => {
    const from = Date.now()
    await event(site, host).finally(() => site.seen.plannedStops.push({ from, to: Date.now() }))
  }

const loseHost: Event = async (site, host) => {
  const { tour, servers } = site
  // This stands for the schedule, whose six hours don't pass here.
  await site.type('drover volume backup home && drover snapshot create home --wait')
  await typeUntilSuccess(
    tour,
    `drover get volumes | grep -E 'on the coordinator[^(]*(${servers.map(({ name }) => name).join('|')})[^(]*$'`,
  )
  const spare = await site.addMachine()
  await host.powerCut()
  const lostAt = Date.now()
  await awaitStatus(tour, new RegExp(`${host.name} has been down|drover coordinator restore`))
  const screen = await site.type(
    `drover replace host ${host.name} --with root@${spare.address} --recovery-key-file recovery.key`,
  )
  servers[servers.indexOf(host)] = spare
  site.seen.statedLosses.push(...parseStatedLosses(screen, lostAt))
}

const claimFor = ({ servers }: Site, host: Host): string => CLAIMS[servers.indexOf(host)] as string

const backUpAndRestore: Event = async (site, host) => {
  const claim = claimFor(site, host)
  await site.type(`drover volume backup home ${claim}`)
  site.seen.statedLosses.push(...(await restoreVolume(site, claim)))
}

/** Imports the binary only now, because the cache is lost with the coordinator's host. */
const upgrade: Event = async (site) => {
  const { path, version } = site.next
  await site.type(`drover artifacts import ${path} --version ${version}`)
  await changeSpec(site, `k3s: { version: ${version}, origin: cache }`)
}

export const EVENTS = {
  'power-cut': (_, host) => cutPower([host], SHORT_MS),
  'long-power-cut': (_, host) => cutPower([host], LONG_MS),
  'site-power-cut': ({ servers }) => cutPower(servers, SHORT_MS),
  'new-address': async ({ changeLease }, host) => {
    await changeLease(host)
    await cutPower([host], SHORT_MS)
  },
  hang: async ({ tour }, host) => {
    setFrozen(tour.lab, host, true)
    await delay(LONG_MS)
    setFrozen(tour.lab, host, false)
  },
  leak: async ({ tour }, host) => {
    await typeUntilSuccess(tour, `echo '${leakingPodOn(host)}' | kubectl apply -f -`)
    await delay(LONG_MS)
    await typeUntilSuccess(tour, 'kubectl delete pod leak --ignore-not-found')
  },
  reboot: ({ type }, host) => type(`drover reboot ${host.name}`),
  'rolling-reboot': ({ type }) => type('drover reboot home'),
  shutdown: plannedStop(async ({ type, servers }) => {
    await type('drover shutdown home')
    await until('the hosts to be off', () => servers.every((host) => host.leader() === undefined) || null, {
      limitMs: 300_000,
    })
    await cutPower(servers, SHORT_MS)
  }),
  upgrade,
  'rotate-certificates': ({ type }) => type('drover rotate certificates home'),
  'rotate-token': ({ type }) => type('drover rotate server-token home'),
  'volume-move': plannedStop((site, host) => site.type(`drover volume move home ${claimFor(site, host)}`)),
  'volume-restore': plannedStop(backUpAndRestore),
  'snapshot-restore': plannedStop(restoreDeletedIngresses),
  'lost-host': loseHost,
} satisfies Record<string, Event>

export type EventName = keyof typeof EVENTS

/** When the command of such an event returns, the applications must answer. */
export const RESTORES_AND_MOVES: readonly EventName[] = [
  'volume-move',
  'volume-restore',
  'snapshot-restore',
  'lost-host',
]
