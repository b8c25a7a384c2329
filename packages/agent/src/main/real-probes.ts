import { Resolver } from 'node:dns'
import { close, fdatasync, open, statfs } from 'node:fs'
import { connect } from 'node:net'
import { promisify } from 'node:util'
import { TIME_LIMITS_MS } from '@drover/protocol'
import { createTcpDialer } from '@drover/protocol/node'
import type { ProgramReply } from '../core/failover/hung-node.ts'
import type { ProbeProgram } from '../failover/probe-hang.ts'
import { withTimeout } from '../host/poll.ts'
import { createHttpClient } from '../host/real/loopback.ts'
import type { DnsOutcome } from '../health/probes.ts'
import type { HealthProbes } from '../health/probes.ts'
import { openEchoClient } from '../resident/probing/udp-echo.ts'

/** ENODATA says that the name exists, in the other address family. */
const OUTCOME_BY_ERROR_CODE: Readonly<Record<string, DnsOutcome>> = {
  ENODATA: 'resolved',
  ENOTFOUND: 'wrong',
  ESERVFAIL: 'wrong',
  EREFUSED: 'wrong',
}

/** Each query has its own resolver, so that no answer comes from a cache. */
const resolve: HealthProbes['resolve'] = (server, name) =>
  new Promise((done) => {
    const resolver = new Resolver({ timeout: 1_500, tries: 2 })
    resolver.setServers([server])
    resolver.resolve4(name, (error) =>
      done(error === null ? 'resolved' : (OUTCOME_BY_ERROR_CODE[error.code ?? ''] ?? 'noAnswer')),
    )
  })

/** The HTTP/2 client preface and an empty SETTINGS frame. A server responds with its own settings. */
const HTTP2_PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0'

const pingGrpc: HealthProbes['pingGrpc'] = (path) =>
  new Promise((done) => {
    const socket = connect({ path, timeout: TIME_LIMITS_MS.response })
    const end = (hasResponded: boolean): void => {
      done(hasResponded)
      socket.destroy()
    }
    socket.once('data', () => end(true))
    for (const event of ['timeout', 'error', 'close']) socket.on(event, () => end(false))
    socket.write(HTTP2_PREFACE)
  })

/**
 * A kernel sends a host only about one ICMP "port unreachable" per second, so the attempts span more than a
 * second.
 */
const isReachable: HealthProbes['reaches'] = async (to, bytes) => {
  const echo = openEchoClient({ ...to, key: '', from: to.ip.includes(':') ? '::' : '0.0.0.0' })
  try {
    for (let attempt = 0; attempt < 3; attempt += 1)
      if ((await echo.ping(bytes, 600)) === 'refused') return true
    return false
  } finally {
    echo.close()
  }
}

const capacity: HealthProbes['capacity'] = async (path) => {
  const { bsize, blocks, bavail, files, ffree } = await promisify(statfs)(path)
  return { bytes: { total: blocks * bsize, free: bavail * bsize }, inodes: { total: files, free: ffree } }
}

const syncFile = async (path: string): Promise<void> => {
  const descriptor = await promisify(open)(path, 'r')
  await promisify(fdatasync)(descriptor).finally(() => close(descriptor, () => undefined))
}

/** An fsync that hangs holds one of Node's four threads, so no second one starts. */
const createSyncProbe = (): HealthProbes['syncsWithin'] => {
  let running: Promise<void> | null = null
  return async (path, ms) => {
    if (running !== null) return false
    const sync = syncFile(path)
      .catch(() => undefined)
      .finally(() => (running = null))
    running = sync
    return withTimeout('fsync', ms, () => sync).then(
      () => true,
      () => false,
    )
  }
}

/** Whatever its protocol, a running server closes a connection that its client has ended. Nothing is sent. */
export const createProgramProbe =
  (timeoutMs: number): ProbeProgram =>
  ({ ip, port }) =>
    new Promise((done) => {
      const socket = connect({ host: ip, port, timeout: timeoutMs })
      let isConnected = false
      const end = (reply: ProgramReply): void => {
        done(reply)
        socket.destroy()
      }
      socket.once('connect', () => {
        isConnected = true
        socket.end()
      })
      for (const event of ['data', 'end']) socket.once(event, () => end('closed'))
      socket.once('timeout', () => end(isConnected ? 'ignored' : 'unreachable'))
      socket.on('error', ({ code }: NodeJS.ErrnoException) => {
        if (isConnected) end('closed')
        else end(code === 'ECONNREFUSED' ? 'refused' : 'unreachable')
      })
    })

/** Creates the probes for this machine. */
export const createRealProbes = (request: HealthProbes['request']): HealthProbes => ({
  request,
  requestAsNewClient: createHttpClient(1_000),
  dial: createTcpDialer({ from: null, withinMs: 2_500 }),
  reaches: isReachable,
  pingGrpc,
  resolve,
  capacity,
  syncsWithin: createSyncProbe(),
})
