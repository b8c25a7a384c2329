// The forwarder's last route to a server: through the coordinator.
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { basename, dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import * as z from 'zod'
import { CliError, nullOnCliError } from '../cli-error.ts'
import { type Client, createClient } from '../client/client.ts'
import { listContexts, mainProfilePath } from '../client/contexts.ts'
import { peekProfile, readProfileFile } from '../client/profile-file.ts'
import { selectedContext } from '../client/profile.ts'
import { fleetFolderOf, readSaved, rememberCluster, saveIfChanged } from './known-fleet.ts'

const LoginSchema = z.object({ profile: z.string(), context: z.string() })

/** kubectl starts the forwarder without the variables and options that have selected this login. */
export const saveRelayLogin = (folder: string): void =>
  saveIfChanged(
    join(folder, 'login.json'),
    JSON.stringify({ profile: resolve(mainProfilePath()), context: selectedContext()?.name ?? '' }),
  )

/**
 * Returns a client for the coordinator of a cluster's folder, whichever context is the current one. The
 * profile is read each time, because its token may have been rotated.
 */
export const relayClientFor = (folder: string): Client => {
  const login = readSaved(join(folder, 'login.json'), LoginSchema)
  const contexts = listContexts(login?.profile).filter(({ path }) => {
    const profile = peekProfile(path)
    return profile !== null && basename(fleetFolderOf(profile)) === basename(dirname(dirname(folder)))
  })
  const context = contexts.find(({ name }) => name === login?.context) ?? contexts[0]
  if (context === undefined)
    throw new CliError(1, "you aren't logged in to its coordinator: run drover login")
  return createClient(readProfileFile(context.path), { err: () => undefined, sleep })
}

/**
 * A loopback port that turns each connection into a relay stream. `lastError` returns why the last failed
 * stream couldn't be opened.
 */
export type RelayPort = { readonly port: number; readonly lastError: () => Error | null }

/**
 * Listens until `signal` is aborted. Open streams stay open after the abort, like the connections of other
 * routes.
 */
export const listenAndRelay = async (
  folder: string,
  host: string,
  signal: AbortSignal,
): Promise<RelayPort> => {
  const { bridge } = await import('@drover/protocol/relay')
  let lastError: Error | null = null
  const relay = async (socket: Socket): Promise<unknown> =>
    bridge(await relayClientFor(folder).relay(host, 'api'), { input: socket, output: socket })
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
    relay(socket.on('error', () => undefined)).catch((error: Error) => {
      lastError = error
      socket.destroy()
    })
  })
  await once(server.listen({ port: 0, host: '127.0.0.1', signal }).unref(), 'listening', { signal })
  return { port: (server.address() as AddressInfo).port, lastError: () => lastError }
}

/** Saves the cluster's current servers, and whether it allows the relay. A failure changes nothing. */
export const refreshFromCoordinator = async (folder: string): Promise<void> => {
  const read = async (): Promise<void> => {
    const cluster = await relayClientFor(folder).call('cluster.read', { params: { name: basename(folder) } })
    rememberCluster(dirname(dirname(folder)), cluster)
  }
  await read().catch(nullOnCliError)
}
