import type { LookupAddress } from 'node:dns'
import { connect, isIP, type Socket } from 'node:net'
import process from 'node:process'
import { errorMessageOf } from '../../errors/error-message.ts'

export type ConnectLimits = {
  readonly timeoutMs?: number | undefined
  /** Aborts connecting, and has no effect on an open connection. */
  readonly signal?: AbortSignal | undefined
}

type TcpOptions = ConnectLimits & {
  readonly host: string
  readonly port: number
  /** Only tests pass this. */
  readonly lookUp?: (host: string) => Promise<readonly string[]>
}

/** The delay between starting a connection attempt to one address and to the next. */
const ATTEMPT_DELAY_MS = 250
/**
 * A response may take minutes, and a machine that loses power closes nothing. Node gives up 10 s after the
 * first unanswered keepalive probe. Heartbeats come more often than this, so a host's session sends no
 * probes.
 */
const KEEPALIVE_AFTER_MS = 40_000

/** Alternates between IPv4 and IPv6, starting with the family that the system prefers. */
export const alternateFamilies = (found: readonly LookupAddress[]): readonly string[] => {
  const preferred = found.filter(({ family }) => family === found[0]?.family)
  const other = found.filter((one) => !preferred.includes(one))
  return found.flatMap((_, at) => [preferred[at], other[at]]).flatMap((one) => one?.address ?? [])
}

const lookUpAddresses = async (host: string): Promise<readonly string[]> => {
  if (isIP(host) !== 0) return [host]
  // `node:dns` is loaded on demand, so that a resident agent that connects to an IP address doesn't hold the
  // module in memory.
  const dns = process.getBuiltinModule('node:dns')
  return alternateFamilies(await dns.promises.lookup(host, { all: true, hints: dns.ADDRCONFIG }))
}

/** The host and port of an HTTP(S) URL, without the brackets of an IPv6 address. */
export const endpointOf = ({ protocol, hostname, port }: URL): Pick<TcpOptions, 'host' | 'port'> => ({
  host: hostname.replaceAll(/[[\]]/g, ''),
  port: Number(port || (protocol === 'http:' ? 80 : 443)),
})

const combineErrors = (errors: readonly NodeJS.ErrnoException[]): Error => {
  const [first] = errors
  if (first !== undefined && errors.length === 1) return first
  return Object.assign(new AggregateError(errors, errors.map(errorMessageOf).join('; ')), {
    code: first?.code,
  })
}

export const timeoutError = (timeoutMs: number): Error =>
  Object.assign(new Error(`no response within ${String(timeoutMs / 1000)} s`), { code: 'ETIMEDOUT' })

/**
 * Connects to whichever address of a host answers first (Happy Eyeballs, RFC 8305). Node's `autoSelectFamily`
 * closes each attempt when it starts the next, so it either fails on a slow link or waits a long time for a
 * dead address.
 */
export const connectTcp = ({
  host,
  port,
  timeoutMs,
  signal,
  lookUp = lookUpAddresses,
}: TcpOptions): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const pending = new Set<Socket>()
    const errors: Error[] = []
    let isSettled = false
    let nextAttempt: NodeJS.Timeout | undefined
    const settle = (result: Socket | Error): void => {
      isSettled = true
      clearTimeout(nextAttempt)
      clearTimeout(deadline)
      signal?.removeEventListener('abort', abort)
      for (const socket of pending) if (socket !== result) socket.destroy()
      pending.clear()
      if (result instanceof Error) reject(result)
      else resolve(result)
    }
    const abort = (): void => settle(signal?.reason as Error)
    const attemptNext = (addresses: string[]): void => {
      clearTimeout(nextAttempt)
      const address = addresses.shift()
      if (isSettled || address === undefined) return
      const socket = connect({ host: address, port })
      pending.add(socket)
      nextAttempt = setTimeout(() => attemptNext(addresses), ATTEMPT_DELAY_MS)
      socket.once('connect', () => settle(socket.setKeepAlive(true, KEEPALIVE_AFTER_MS)))
      socket.on('error', (error) => {
        if (!pending.delete(socket)) return
        errors.push(error)
        if (pending.size === 0 && addresses.length === 0) settle(combineErrors(errors))
        else attemptNext(addresses)
      })
    }
    const deadline =
      timeoutMs === undefined ? undefined : setTimeout(() => settle(timeoutError(timeoutMs)), timeoutMs)
    if (signal?.aborted === true) return abort()
    signal?.addEventListener('abort', abort, { once: true })
    lookUp(host)
      .then((addresses) => attemptNext([...addresses]))
      .catch(settle)
  })
