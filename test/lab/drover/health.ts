import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterConditions, Condition } from '@drover/protocol'
import * as z from 'zod'
import { ClusterConditionsSchema } from '../../../packages/protocol/src/resources/condition.ts'
import { stdoutOrThrow } from '../command.ts'
import { until } from '../until.ts'
import type { DroverLab } from './drover-lab.ts'

/** The cluster that these functions look at. */
export const CLUSTER = 'home'

const ProfileSchema = z.object({ token: z.string() })

/**
 * Reads the conditions without asking the hosts to check. It uses curl, which is far cheaper to poll than the
 * CLI.
 */
export const readConditions = async ({ lab, url, adminDir }: DroverLab): Promise<ClusterConditions> => {
  const { token } = ProfileSchema.parse(JSON.parse(readFileSync(join(adminDir, 'profile.json'), 'utf8')))
  const curl = ['curl', '-fsSk', '--noproxy', '*', '-H', '@-', `${url}/api/v1/clusters/${CLUSTER}/conditions`]
  const result = await lab.admin.exec(curl, { stdin: `authorization: Bearer ${token}` })
  return ClusterConditionsSchema.parse(JSON.parse(stdoutOrThrow(curl, result)))
}

/** Has every host run its checks now, and returns the conditions. */
export const runDoctor = async (drover: DroverLab): Promise<ClusterConditions> => {
  const { stdout, stderr } = await drover.drover(['doctor', CLUSTER, '-o', 'json'])
  if (stdout === '') throw new Error(`drover doctor: ${stderr}`)
  return z.tuple([ClusterConditionsSchema]).parse(JSON.parse(stdout))[0]
}

/** Returns the conditions of the hosts and the cluster that aren't true. */
export const failingConditions = ({ hosts, conditions }: ClusterConditions): readonly Condition[] =>
  [...hosts.flatMap((host) => host.conditions), ...conditions].filter(({ status }) => status !== 'True')

/** Returns the first line of `drover status` in a pipe. */
export const readStatusLine = async (drover: DroverLab): Promise<string> =>
  (await drover.drover(['status'])).stdout.split('\n', 1)[0] ?? ''

/** Waits until all conditions are true, and stay true when the hosts check again. */
export const waitUntilHealthy = async (drover: DroverLab, limitMs = 240_000): Promise<void> => {
  const isHealthy = async (): Promise<true | null> =>
    (await readConditions(drover)).healthy && (await runDoctor(drover)).healthy ? true : null
  const saw = async (): Promise<string> =>
    failingConditions(await readConditions(drover))
      .map(({ type, reason, message, evidence }) => `${type} ${reason}: ${message} ${evidence ?? ''}`)
      .join('\n')
  await until(`${CLUSTER} to be healthy`, isHealthy, { limitMs, everyMs: 1000, saw })
}
