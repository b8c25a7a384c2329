import {
  type HostId,
  type OrderReport,
  ScheduleNameSchema,
  TIME_LIMITS_MS,
  TimeSchema,
} from '@drover/protocol'
import { hostIdOf } from '@drover/protocol/node'
import * as z from 'zod'
import type { HostWriter } from '../host/host.ts'
import type { CoordinatorSigningKeys } from '../runner/accept-order.ts'
import { createExecutor, type Executor, type OrderService } from '../runner/executor.ts'
import { childInvocation, createUnitLauncher } from '../runner/launcher.ts'
import { createScheduler, type Scheduler } from '../schedule/scheduler.ts'
import type { DueJobs } from '../core/schedule/due.ts'
import { runProgram } from '../host/real/exec.ts'
import { createUnitStateCache } from '../host/unit-state-cache.ts'

const DueSchema = z.strictObject({
  fire: z.array(z.strictObject({ name: ScheduleNameSchema, at: TimeSchema })),
  pass: z.record(ScheduleNameSchema, TimeSchema),
  nextAt: TimeSchema.nullable(),
})

/**
 * Computes the due scheduled jobs in a short-lived child process (`program`), so that the time zone tables
 * don't stay in the agent's memory.
 */
const createDueJobsQuery = (program: string, hostId: HostId) => async (): Promise<DueJobs> => {
  const { command, env } = childInvocation(program, ['due', hostId])
  const [file, ...args] = command
  const result = await runProgram({ file, args, env, timeoutMs: TIME_LIMITS_MS.program })
  if (result.code !== 0)
    throw new Error(`couldn't find out what is due: ${result.stderr.trim().slice(0, 400)}`)
  return DueSchema.parse(JSON.parse(result.stdout))
}

/**
 * What the step executor and the scheduler need from the agent process. `program` is the script whose
 * `run-step` command executes one step.
 */
export type OrderServiceOptions = {
  readonly host: HostWriter
  readonly nodeKey: Uint8Array
  readonly coordinator: () => CoordinatorSigningKeys
  readonly journals: string
  readonly program: string
  readonly serverNow: () => number | null
  readonly onReport: (report: OrderReport) => void
  readonly log: (line: string) => void
}

const executorOf = (options: OrderServiceOptions): Executor =>
  createExecutor({
    dir: options.journals,
    host: options.host,
    hostId: hostIdOf(options.nodeKey),
    coordinatorKey: options.coordinator,
    serverNow: options.serverNow,
    launcher: createUnitLauncher(
      { tools: options.host.tools, units: createUnitStateCache(options.host) },
      options.program,
    ),
    onReport: options.onReport,
    onWarning: options.log,
  })

const schedulerOf = (
  { host, nodeKey, program, log }: OrderServiceOptions,
  { fire, tried }: Executor,
): Scheduler =>
  createScheduler({
    host,
    queryDue: createDueJobsQuery(program, hostIdOf(nodeKey)),
    fire,
    tried,
    now: Date.now,
    onWarning: log,
  })

const hasRunToEnd = (report: OrderReport): boolean => report.state === 'done' || report.state === 'failed'

/**
 * Creates the step executor and the job scheduler, and connects them. Every step, whether from the
 * coordinator or a schedule, gets its own journal file and runs in a transient systemd unit.
 */
export const createOrderService = (options: OrderServiceOptions): OrderService => {
  const onReport = (report: OrderReport): void => {
    options.onReport(report)
    if (hasRunToEnd(report)) scheduler.onOrderEnded(report)
  }
  const executor = executorOf({ ...options, onReport })
  const scheduler = schedulerOf(options, executor)
  return {
    ...executor,
    start: () => {
      executor.start()
      scheduler.start()
    },
    stop: () => {
      scheduler.stop()
      executor.stop()
    },
  }
}
