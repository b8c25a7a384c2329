import { once } from 'node:events'
import { createServer } from 'node:net'
import { API_PORT, tryParseJson } from '@drover/protocol'
import * as z from 'zod'
import { urlOf } from '../client/urls.ts'
import { ignoringFileErrors, readKnownServers, readMembers, saveMembers } from './known-fleet.ts'
import { readAccess, removeLeases, trustOf, writeLeases } from './kubectl-access.ts'
import { refreshFromCoordinator } from './relay-route.ts'
import { createServerLink, type ServerLink } from './server-link.ts'
import { createServerPool } from './server-pool.ts'

const TICK_MS = 10_000
const IDLE_MS = 1_800_000
const REFRESH_MS = 60_000
const SERVER_LABEL = 'node-role.kubernetes.io/control-plane'

const NodeListSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string(), labels: z.record(z.string(), z.string()).default({}) }),
      status: z.object({
        addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]),
      }),
    }),
  ),
})

/** Learns the servers from the cluster itself, so that a replaced one is found without the coordinator. */
const refreshServers = async (folder: string, link: ServerLink): Promise<void> => {
  // The relay takes the names of hosts, which only the coordinator knows.
  if (link.via() === 'relay') return refreshFromCoordinator(folder)
  const response = await link.get(`/api/v1/nodes?labelSelector=${SERVER_LABEL}`).catch(() => null)
  const { items = [] } = NodeListSchema.safeParse(tryParseJson(response?.body ?? '')).data ?? {}
  const known = readMembers(folder)
  const servers = items
    .filter(({ metadata }) => SERVER_LABEL in metadata.labels)
    .flatMap(({ metadata: { name }, status: { addresses } }) => {
      const urls = addresses
        .filter(({ type }) => type.endsWith('IP'))
        .map(({ address }) => urlOf(address, API_PORT))
        .filter((url) => URL.canParse(url))
      const same = known.find((one) => one.isServer && urls.includes(one.urls[0] ?? ''))
      return same ?? (urls.length === 0 ? [] : { name, isServer: true, urls, relay: known[0]?.relay })
    })
  if (servers.length > 0) saveMembers(folder, [...servers, ...known.filter(({ isServer }) => !isServer)])
}

/**
 * Returns a function that lists a link for each server in the saved files. A link is reused while its server
 * and certificate are unchanged.
 */
const createLinkList = (folder: string): (() => readonly ServerLink[]) => {
  let links = new Map<string, ServerLink>()
  return () => {
    const trust = trustOf(readAccess(folder))
    const before = links
    const servers = trust === null ? [] : readKnownServers(folder)
    links = new Map(
      servers.map((server) => {
        const key = JSON.stringify([server, trust])
        return [key, before.get(key) ?? createServerLink(server, trust)]
      }),
    )
    for (const [key, link] of before) if (!links.has(key)) link.close()
    return [...links.values()]
  }
}

export type Forwarder = { readonly ended: Promise<unknown>; readonly stop: () => void }

/**
 * Forwards a cluster's loopback port to one of its servers. It ends when it has been idle for half an hour,
 * or its port is no longer the saved one. Throws if the port is taken.
 */
export const startForwarder = async (folder: string, now: () => number): Promise<Forwarder> => {
  const port = readAccess(folder)?.port ?? 0
  const pool = createServerPool(createLinkList(folder))
  const last = { tick: now(), use: now(), refresh: -Infinity, worked: false }
  const renewLeases = (): void => {
    const access = last.worked && server.listening ? readAccess(folder) : null
    ignoringFileErrors(() => (access === null ? removeLeases(folder) : writeLeases(folder, access, now())))
  }
  // After a laptop has slept, its connections are dead, and would take their full timeouts to show it.
  const resetIfSlept = (): void => {
    if (now() - last.tick > 2 * TICK_MS) pool.reset()
    last.tick = now()
  }
  const onChosen = (link: ServerLink | null): void => {
    last.worked = link !== null
    renewLeases()
    if (link === null || now() - last.refresh < REFRESH_MS) return
    last.refresh = now()
    void refreshServers(folder, link)
  }
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    resetIfSlept()
    last.use = now()
    void pool.forward(client.on('error', () => undefined)).then(onChosen)
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  const stop = (): void => {
    clearInterval(timer)
    server.close()
    pool.reset()
    renewLeases()
  }
  const timer = setInterval(() => {
    resetIfSlept()
    if (!pool.isIdle()) last.use = now()
    if (now() - last.use > IDLE_MS || readAccess(folder)?.port !== port) stop()
    else renewLeases()
  }, TICK_MS)
  return { ended: once(server, 'close'), stop }
}
