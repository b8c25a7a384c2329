import type { Socket } from 'node:net'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { errorMessageOf } from '@drover/protocol'
import { attachToRelay, bridge } from '@drover/protocol/relay'
import { relayPortOf } from '../core/policy.ts'
import { truncateText } from '../core/text.ts'
import type { HostReader } from '../host/host.ts'
import { isVetoed, readHostPolicy } from '../host/read/policy.ts'
import { connectPinned } from '../host/real/pinned-tls.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { connectLocally, isPenalised } from './relay-target.ts'
import type { RelayRequest, RelayResult } from './spawn-relay.ts'

type Failure = NonNullable<RelayResult['failure']>

const PENALTY_MESSAGE =
  'sshd turns relayed logins away for now, because some have failed. Wait a few minutes. To prevent this, add PerSourcePenaltyExemptList 127.0.0.1 to sshd_config'

const attach = async (local: Socket, { url, pin, ticket }: RelayRequest): Promise<void> => {
  const connection = await connectPinned(new URL(url), pin.replace('sha256//', ''))
  const { response, ws } = await attachToRelay(connection, { url, ticket })
  if (ws !== null) return void bridge(ws, { input: local, output: local })
  connection.destroy()
  throw new Error(`${url} answered its ticket with status ${String(response.statusCode)}`)
}

/** Connects a target to the relay, if the host's policy allows it now. Resolves with null on success. */
export const openStream = async (host: HostReader, request: RelayRequest): Promise<Failure | null> => {
  const target = relayPortOf(request.target, { file: await readHostPolicy(host), veto: await isVetoed(host) })
  if ('denial' in target) return { kind: 'denied', message: target.denial }
  const { port } = target
  const local = await connectLocally(port)
  if (local === null)
    return { kind: 'closed', message: `nothing accepts connections on 127.0.0.1:${String(port)}` }
  if (request.target === 'ssh' && (await isPenalised(local))) {
    local.destroy()
    return { kind: 'closed', message: PENALTY_MESSAGE }
  }
  await attach(local, request).catch((error: unknown) => {
    local.destroy()
    throw error
  })
  return null
}

/** The `relay` command. It opens a stream for each line of standard input, and answers each with a line. */
export const runRelayCommand = async (): Promise<number> => {
  const host = createRealHost()
  const answer = async (request: RelayRequest): Promise<void> => {
    const failure = await openStream(host, request).catch((error: unknown): Failure => ({
      kind: 'failed',
      message: errorMessageOf(error),
    }))
    const result: RelayResult = {
      re: request.id,
      failure: failure && { ...failure, message: truncateText(failure.message, 400) },
    }
    process.stdout.write(`${JSON.stringify(result)}\n`)
  }
  for await (const line of createInterface({ input: process.stdin }))
    void answer(JSON.parse(line) as RelayRequest)
  return 0
}
