// Runs the CLI of the same release to talk to the coordinator, so that the user gets the usual CLI profile
// and recovery report.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import * as z from 'zod'
import { parseJsonBytesAs } from '@drover/protocol/node'
import { refuseCommand } from '../arguments.ts'
import type { InitOutput } from '../init.ts'
import { isYes, type Terminal } from '../prompt.ts'
import { connectLocalAgent } from './local-agent.ts'

const LostClustersSchema = z.object({
  lostClusters: z.array(z.object({ cluster: z.string(), command: z.string().nullable() })),
})

const cliIn = (release: string) => {
  const program = join(release, 'drover.cjs')
  return {
    capture: (args: readonly string[], input = '') =>
      spawnSync(process.execPath, [program, ...args], { input }),
    show: (args: readonly string[]) => spawnSync(process.execPath, [program, ...args], { stdio: 'inherit' }),
  }
}

/**
 * Logs this user's CLI in, waits for the hosts if they can find the coordinator, and prints what is left to
 * do.
 */
export const reportRecovery = (
  release: string,
  { login, isReachable }: { readonly login: InitOutput; readonly isReachable: boolean },
  { out }: Terminal,
): void => {
  const cli = cliIn(release)
  const { status, stderr } = cli.capture(['login'], JSON.stringify(login))
  if (status !== 0)
    refuseCommand(
      `the coordinator is restored, but logging in at ${login.url} failed:\n${String(stderr).trim()}
To see its log: journalctl -u drover-coordinator
To change its address: sudo drover init --advertise https://ADDRESS:8443`,
    )
  out(`The coordinator is running at ${login.url}, and this user's drover command is logged in.
On other machines, run: drover recovery connect ${login.url}\n\n`)
  connectLocalAgent(login.url)
  cli.show(isReachable ? ['recovery', '--wait'] : ['recovery'])
}

/** Offers to restore each cluster that has lost its servers. The CLI shows the plan and asks again. */
export const offerClusterRestores = async (release: string, { ask }: Terminal): Promise<void> => {
  const cli = cliIn(release)
  const offered = new Set<string>()
  for (;;) {
    // A restore takes minutes, in which the servers of other clusters may have returned.
    const report = parseJsonBytesAs(LostClustersSchema, cli.capture(['recovery', '-o', 'json']).stdout)
    const lost = report.ok ? report.value.lostClusters : []
    const next = lost.find(({ cluster, command }) => command !== null && !offered.has(cluster))
    if (next === undefined || next.command === null) return
    offered.add(next.cluster)
    const answer = await ask(
      `\nIf ${next.cluster}'s servers are permanently lost, run "${next.command}" now? [y/N] `,
    )
    if (answer === null) return
    if (isYes(answer)) cli.show(next.command.split(' ').slice(1))
  }
}
