import type { Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { hedge, type ServerCheck, type ServerLink } from './server-link.ts'

/** Passes connections to a ready server. TLS stays end to end, so exec, logs and watches need nothing special. */
export type ServerPool = {
  /** Resolves with the server that got the connection, or with null if none answers. */
  readonly forward: (client: Socket) => Promise<ServerLink | null>
  readonly isIdle: () => boolean
  /** Closes all connections and routes. */
  readonly reset: () => void
}

const CHECK_INTERVAL_MS = 500
/** A relayed server is checked less often, because its internet connection may be metered. */
const RELAY_CHECK_INTERVAL_MS = 5_000
/**
 * How long a server that accepts connections may be unready before its connections are closed. The server may
 * just be busy, and closing connections ends `exec` and `port-forward`.
 */
const MAX_UNREADY_MS = 5_000

const isUsable = ({ is }: ServerCheck): boolean => is === 'ready' || is === 'unauthorized'

const firstUsable = (links: readonly ServerLink[]): Promise<ServerLink> =>
  Promise.any(
    links.map(async (link) => (isUsable(await link.check()) ? link : Promise.reject(new Error('not ready')))),
  )

/**
 * Chooses a ready server, preferring the last one used. If no server is ready, chooses any server that
 * answers, so that kubectl gets the API's own error.
 */
const chooseServer = async (
  links: readonly ServerLink[],
  last: ServerLink | null,
): Promise<ServerLink | null> => {
  const first = links.filter((link) => link === last)
  const others = links.filter((link) => link !== last)
  try {
    return await hedge(firstUsable(first), () => firstUsable(others), last?.patienceMs() ?? 0)
  } catch {
    return links.find((link) => link.via() !== null) ?? null
  }
}

/** Connects to the last used server while that server is still being checked, which saves a round trip. */
const connectToServer = async (links: readonly ServerLink[], last: ServerLink | null) => {
  const early = last?.open()
  const link = await chooseServer(links, last)
  if (link === last && early?.destroyed === false) return { link, upstream: early }
  early?.destroy()
  return { link, upstream: link?.open() ?? null }
}

/** Closes a server's connections if it fails while another is ready, so that watches reconnect. */
const watchServer = async (
  link: ServerLink,
  sockets: ReadonlySet<Socket>,
  others: () => readonly ServerLink[],
): Promise<void> => {
  let readyAt = performance.now()
  const check = async (): Promise<void> => {
    if (isUsable(await link.check())) readyAt = performance.now()
  }
  const pause = (): Promise<void> =>
    delay(link.via() === 'relay' ? RELAY_CHECK_INTERVAL_MS : CHECK_INTERVAL_MS)
  for (await pause(); sockets.size > 0; await pause()) {
    if (others().length === 0) continue
    const before = readyAt
    await Promise.race([check(), delay(link.patienceMs())])
    // If no other server answers either, the fault is probably in this machine's own network.
    if (readyAt > before || (await firstUsable(others()).catch(() => null)) === null) continue
    const hasFailed = !(await link.acceptsConnections()) || performance.now() - readyAt > MAX_UNREADY_MS
    if (hasFailed && readyAt === before) for (const socket of sockets) socket.resetAndDestroy()
  }
}

export const createServerPool = (links: () => readonly ServerLink[]): ServerPool => {
  const connections = new Map<ServerLink, Set<Socket>>()
  let last: ServerLink | null = null
  const track = (link: ServerLink, client: Socket): void => {
    const sockets = connections.getOrInsert(link, new Set()).add(client)
    client.once('close', () => sockets.delete(client) && sockets.size === 0 && connections.delete(link))
    if (sockets.size === 1) void watchServer(link, sockets, () => links().filter((one) => one !== link))
  }
  return {
    forward: async (client) => {
      const { link, upstream } = await connectToServer(links(), last)
      last = link
      if (link === null || upstream === null || client.destroyed) {
        for (const socket of [client, upstream]) socket?.destroy()
        return link
      }
      track(link, client)
      client.once('close', () => upstream.destroy())
      upstream.once('close', () => client.destroySoon())
      client.pipe(upstream).pipe(client)
      return link
    },
    isIdle: () => connections.size === 0,
    reset: () => {
      for (const sockets of connections.values()) for (const socket of sockets) socket.destroy()
      for (const link of links()) link.close()
    },
  }
}
