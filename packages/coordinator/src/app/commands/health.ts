import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { buffer } from 'node:stream/consumers'
import * as z from 'zod'
import { parseJsonBytesAs } from '@drover/protocol/node'
import { type DataDir, readSettings } from '../../system/data-dir.ts'
import { refuseCommand } from './arguments.ts'

const TIMEOUT_MS = 10_000
const HealthSchema = z.object({
  status: z.string(),
  version: z.string(),
  database: z.string().optional(),
  message: z.string().optional(),
})
const LOOPBACK_OF = new Map([
  ['0.0.0.0', '127.0.0.1'],
  ['', '127.0.0.1'],
  ['::', '127.0.0.1'],
])

// The server's certificate isn't checked, because nothing secret is sent. Also, after `rotate tls` the
// certificate on disk isn't in use yet.
const fetchHealth = async (host: string, port: number): Promise<Uint8Array> => {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const options = { host, port, path: '/api/v1/health', rejectUnauthorized: false, agent: false, signal }
  return buffer(
    await new Promise<IncomingMessage>((resolve, reject) => get(options, resolve).on('error', reject)),
  )
}

/**
 * `health`: asks the running coordinator of this data directory, and throws unless it is healthy or a
 * standby.
 */
export const runHealthCommand = async (dataDir: DataDir): Promise<string> => {
  const { host, port } = readSettings(dataDir).listen
  const body = await fetchHealth(LOOPBACK_OF.get(host) ?? host, port).catch((error: Error) =>
    refuseCommand(`the coordinator doesn't answer on port ${String(port)} (${error.message}). See its log.`),
  )
  const health = parseJsonBytesAs(HealthSchema, body)
  if (!health.ok)
    return refuseCommand(`the answer on port ${String(port)} isn't a coordinator's health report.`)
  const { status, version, database, message = '' } = health.value
  if (status === 'standby')
    return database === 'ok'
      ? `coordinator ${version} is healthy: ${message}`
      : refuseCommand(`${message}. See its log.`)
  if (status !== 'ok')
    refuseCommand(
      `the coordinator can't use its database. See its log, and check the free space in ${dataDir.root}.`,
    )
  return `coordinator ${version} is healthy`
}
