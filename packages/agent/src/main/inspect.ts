import process from 'node:process'
import { K3S_LAYOUT } from '@drover/protocol'
import { findDataFolder } from '../host/read/k3s-settings.ts'
import { createRealHost } from '../host/real/real-host.ts'
import { inspectCluster } from '../inventory/inspections/index.ts'

/** Prints a report about this server's cluster as JSON. The params are JSON in base64url. */
export const runInspectCommand = async (args: readonly string[]): Promise<number> => {
  const [topic, encoded] = args
  if (topic === undefined || encoded === undefined || args.length !== 2)
    throw new RangeError('usage: inspect TOPIC PARAMS')
  const params: unknown = JSON.parse(Buffer.from(encoded, 'base64url').toString())
  const data = await findDataFolder(createRealHost()).catch(() => K3S_LAYOUT.data)
  const report = await inspectCluster(createRealHost(undefined, data), topic, params)
  process.stdout.write(`${JSON.stringify(report)}\n`)
  return 0
}
