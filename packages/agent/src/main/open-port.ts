import process from 'node:process'
import { DROVER_LAYOUT } from '@drover/protocol'
import { openCoordinatorPort } from '../host/firewall/open-coordinator-port.ts'
import { createRealHost } from '../host/real/real-host.ts'

/** Opens the coordinator's port in Drover's firewall. Succeeds without output if the host has none. */
export const runOpenPortCommand = async (args: readonly string[]): Promise<number> => {
  const [port = ''] = args
  if (args.length !== 1 || !/^[1-9]\d{0,4}$/.test(port) || Number(port) > 65_535) {
    process.stderr.write('drover-agent: open-port takes one TCP port, from 1 to 65535\n')
    return 2
  }
  const outcome = await openCoordinatorPort(createRealHost(), Number(port))
  if (outcome === 'vetoed')
    throw new Error(
      `port ${port} stays closed, because ${DROVER_LAYOUT.veto} forbids changes: remove that file first`,
    )
  if (outcome === 'opened')
    process.stdout.write(`Port ${port} is open to the nodes and admin networks in Drover's firewall.\n`)
  return 0
}
