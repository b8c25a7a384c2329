import process from 'node:process'
import { type HostId, ScheduleNameSchema, TimeSchema, TIME_LIMITS_MS } from '@drover/protocol'
import * as z from 'zod'
import type { DueJobs } from '../core/schedule/due.ts'
import { runProgram } from '../host/real/exec.ts'

const DueSchema = z.strictObject({
  fire: z.array(z.strictObject({ name: ScheduleNameSchema, at: TimeSchema })),
  pass: z.record(ScheduleNameSchema, TimeSchema),
  nextAt: TimeSchema.nullable(),
})

/**
 * Computes the due scheduled jobs in a short-lived child process (`program`), so that the time zone tables
 * don't stay in the agent's memory.
 */
export const createDueJobsQuery = (program: string, hostId: HostId) => async (): Promise<DueJobs> => {
  const result = await runProgram({
    file: process.execPath,
    args: [program, 'due', hostId],
    timeoutMs: TIME_LIMITS_MS.program,
  })
  if (result.code !== 0)
    throw new Error(`couldn't find out what is due: ${result.stderr.trim().slice(0, 400)}`)
  return DueSchema.parse(JSON.parse(result.stdout))
}
