// A test program that runs the part of the coordinator that Drover agents connect to. It prints its identity
// and then each received message as JSON lines, and sends `{"t": …, "body": …}` lines from stdin to the most
// recently connected host. Restarting it with the same file keeps its identity.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import process from 'node:process'
import { createInterface } from 'node:readline'
import type { ToAgentName } from '@drover/protocol'
import { formatToken } from '@drover/protocol/node'
import { startTestHubServer, type HubServerIdentity } from '../../kit/resident/hub-server.ts'

const printJson = (value: unknown): void => {
  process.stdout.write(`${JSON.stringify(value)}\n`)
}

const [, , address, file = ''] = process.argv
const saved = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as HubServerIdentity) : undefined
const half = await startTestHubServer(address, saved)
writeFileSync(file, JSON.stringify(half.identity))
half.onMessage.store = async (message) => printJson(message)
half.onOpen.call = (session) => printJson({ t: 'open', body: session.hello, nodeId: session.nodeId })
printJson({ t: 'ready', body: { agentJson: half.agentJson, token: formatToken(half.registry.token(8)) } })
for await (const line of createInterface({ input: process.stdin })) {
  const { t, body } = JSON.parse(line) as { t: ToAgentName; body: never }
  await half.send(t, body)
}
process.exit(0)
