import { randomUUID } from 'node:crypto'
import type { AddressInfo } from 'node:net'
import {
  INVENTORY_REQUEST_MESSAGES,
  MESSAGE_LIMIT_CATEGORIES,
  TO_COORDINATOR_SCHEMAS,
} from '@drover/protocol'
import { RELAY_WEBSOCKET_PATH } from '@drover/protocol/wire'
import { limitConnections } from '../api/middleware/connection-limits.ts'
import { API_LIMITS, type ApiLimits } from '../api/middleware/limits.ts'
import type { Api } from '../api/types.ts'
import { buildApp } from '../api/app.ts'
import { removePartialUploads } from '../hosts/releases/artifact-cache.ts'
import type { Context } from '../fleet/context.ts'
import { cancelDownloads } from '../hosts/releases/release-cache.ts'
import { createContext, type StartOptions } from './startup/create-context.ts'
import { createHostAdmission } from '../hosts/enrolment/admit-host.ts'
import { createHub, type Hub, type HubLimits } from '../fleet/hub/index.ts'
import { createMessageHandlers } from '../api/agent-messages.ts'
import { createConnectionHandlers } from '../hosts/sessions/session-events.ts'
import { flushHostReports } from '../fleet/host-reports.ts'
import { createSharingTasks, syncKeys } from '../failover/standby/tasks.ts'
import { endpointsFor } from '../hosts/sessions/coordinator-addresses.ts'
import { createBackgroundTasks } from './tasks.ts'
import { createWebListener, createWebTlsTask } from '../api/web-tls/listener.ts'
import { startTasks } from '../fleet/task-runner.ts'
import { createFactsDecoder } from '../hosts/sessions/facts-decoder.ts'
import { createNodesDecoder } from '../hosts/sessions/node-list-assembler.ts'
import { type ConfirmableFacts, offerDigests } from '../hosts/sessions/offer-digests.ts'
import { rateLimitKeyOfIp } from '../fleet/hub/address-key.ts'

/** A running coordinator. `port` is the port that it actually listens on. */
export type RunningCoordinator = {
  readonly context: Context
  readonly app: Api
  readonly url: string
  readonly port: number
  readonly stop: () => Promise<void>
}

/**
 * Overrides for the rate and connection limits of the WebSocket hub and the API, for benchmarks in which all
 * hosts share one IP address.
 */
type Limits = { readonly policy?: Partial<HubLimits>; readonly limits?: ApiLimits }

/** `listen` takes over a port that is already open. */
type Hooks = { readonly listen?: (app: Api) => Promise<unknown> }

/** Builds the coordinator and starts listening. Configuration errors are thrown before any port is opened. */
export const start = async ({
  policy = {},
  limits = API_LIMITS,
  listen,
  ...options
}: StartOptions & Limits & Hooks): Promise<RunningCoordinator> => {
  const { context, loop, opened, sharing, setHub } = await createContext(options)
  const { settings, log } = context
  if (removePartialUploads(context.dataDir.artifacts) > 0)
    log.warn({}, 'removed incomplete imports: the coordinator was stopped while they were running')
  if ((await context.backups.removeStaleUploads(context.now())) > 0)
    log.warn({}, 'removed incomplete backup uploads: nothing had arrived for them in a week')
  const hub = buildHub(context, policy)
  setHub(hub)
  const app = await buildApp(context, limits)
  app.server.on('upgrade', (request, socket, head) =>
    (request.url === RELAY_WEBSOCKET_PATH ? context.relay : hub).handleUpgrade(request, socket, head),
  )
  await (listen?.(app) ?? app.listen({ ...settings.listen }))
  const web = createWebListener(context, {
    api: app.server,
    limit: (server) => limitConnections(server, limits.connections),
  })
  const stopTasks = startTasks(context, [
    ...createBackgroundTasks(context, opened.backup),
    ...(sharing === null ? [] : createSharingTasks(context, sharing)),
    createWebTlsTask(web),
  ])
  loop.wake(null)
  log.info(
    { address: settings.advertise.join(' ') },
    `coordinator ${context.version} is up, epoch ${String(context.epoch)}`,
  )
  const stop = async (): Promise<void> => {
    await stopTasks()
    web.close()
    hub.stop()
    context.relay.stop()
    await loop.stop()
    await flushHostReports(context).catch((error: unknown) =>
      log.error({ error }, "host reports can't be stored"),
    )
    await app.close()
    if (sharing !== null)
      await syncKeys(context).catch((error: unknown) => log.error({ error }, "the keys can't be shared"))
    await cancelDownloads(context)
    await opened.close()
  }
  return {
    context,
    app,
    url: settings.advertise[0] ?? '',
    port: (app.server.address() as AddressInfo).port,
    stop,
  }
}

/**
 * Returns a test for the stored addresses of hosts. Just after startup no host has a session yet, so the hub
 * can't otherwise recognise these addresses.
 */
const hostAddressTest = ({ state }: Context): HubLimits['isKnownAddress'] => {
  const known = new Set(
    [...state.hosts.values()].flatMap(({ address }) => (address ? rateLimitKeyOfIp(address) : [])),
  )
  return (key) => known.has(key)
}

const buildHub = (context: Context, policy: Partial<HubLimits>): Hub => {
  const confirmable: ConfirmableFacts = new WeakMap()
  return createHub({
    identity: {
      key: context.keys.signing,
      tlsPins: [context.keys.pin],
      behindProxy: false,
      bootId: randomUUID(),
    },
    monotonic: () => performance.now(),
    handshake: {
      decide: createHostAdmission(context),
      offer: (host) => ({
        endpoints: host === undefined ? [] : endpointsFor(context, host.hello),
        ...(host && offerDigests(context.state, confirmable, host)),
        epoch: context.epoch,
        serverTime: context.now(),
      }),
    },
    messages: TO_COORDINATOR_SCHEMAS,
    handlers: createMessageHandlers(context, confirmable),
    decoders: { facts: createFactsDecoder(context.state), nodes: createNodesDecoder() },
    events: createConnectionHandlers(context),
    policy: {
      isKnownAddress: hostAddressTest(context),
      ...policy,
      classes: MESSAGE_LIMIT_CATEGORIES,
      inventoryRequestTypes: INVENTORY_REQUEST_MESSAGES,
      lazyAckTypes: new Set(['facts', 'nodes', 'inventory']),
    },
  })
}
