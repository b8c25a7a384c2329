import { DroverError } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { applyChanges } from './state/apply-changes.ts'
import { wakeTask } from './state/tasks.ts'
import { runTask, startTasks } from './task-runner.ts'
import type { PerClusterWork, Task } from './task.ts'

const fixture = useSite()
afterEach(() => vi.useRealTimers())

const get = (path: string) => callApi(fixture.coordinator, `GET ${path}`, { token: fixture.admin })
const TASK = { name: 'example', summary: 'An example', everyMs: 3_600_000 }

describe('a task that runs per cluster', () => {
  /** Two clusters, and a task that fails for the first as long as `state.isBroken`. */
  const twoClusters = async (more: Pick<PerClusterWork, 'rankOf'> = {}) => {
    await fixture.startRun()
    const { context } = fixture.coordinator
    const copies = [...context.state.clusters.values()].map((cluster) => ({ ...cluster, name: 'lab' }))
    applyChanges(context.state, { clusters: copies })
    const state = { isBroken: true, isDue: true, ran: [] as string[] }
    const task: Task = {
      ...TASK,
      ...more,
      isDue: () => state.isDue,
      perCluster: async (_context, { name }) => {
        state.ran.push(name)
        if (name === 'home' && state.isBroken) throw new DroverError('resource.conflict', 'no room')
      },
    }
    return { state, run: () => runTask(context, task) }
  }

  it('a task that fails for one cluster continues with the others, and backs off only for that one', async () => {
    const { state, run } = await twoClusters()
    await run()
    await run()
    expect(state.ran).toEqual(['home', 'lab', 'lab'])
  })

  it('a task with ranks begins with the cluster of the lowest rank', async () => {
    const { state, run } = await twoClusters({ rankOf: (_context, { name }) => (name === 'lab' ? 1 : 2) })
    await run()
    expect(state.ran).toEqual(['lab', 'home'])
  })

  it("a failing task's retry delay doubles up to ten minutes, and the same error is logged once", async () => {
    const { state, run } = await twoClusters()
    const triedAt = []
    for (let second = 0; second <= 2_400; second += 15) {
      state.ran.length = 0
      await run()
      if (state.ran.includes('home')) triedAt.push(second)
      fixture.coordinator.clock.advance(15_000)
    }
    expect(triedAt).toEqual([0, 15, 30, 60, 120, 240, 480, 960, 1_560, 2_160])
    expect(fixture.coordinator.lines.filter(({ sentence }) => sentence.includes('no room'))).toHaveLength(1)
  })

  it("a task's failure is cleared as soon as its work is no longer due", async () => {
    const { state, run } = await twoClusters()
    await run()
    state.isDue = false
    await run()
    expect((await get('/api/v1/tasks')).json).toMatchObject([{ failures: [] }])
  })

  it("a task's last run and error appear in the API and metrics, and in the findings if it persists", async () => {
    const { state, run } = await twoClusters()
    const { clock } = fixture.coordinator
    const since = clock.now()
    await run()
    expect((await get('/api/v1/findings')).text).not.toContain('finding.task-failing')
    clock.advance(300_000)
    await run()
    const lastError = { at: clock.now(), cluster: 'home', message: 'no room' }
    expect((await get('/api/v1/tasks')).json).toMatchObject([
      { ...TASK, lastRun: { at: clock.now() }, lastError, failures: [{ cluster: 'home', since, count: 2 }] },
    ])
    expect((await get('/api/v1/findings')).text).toContain('"message":"home: no room"')
    expect((await get('/metrics')).text).toContain('drover_task_failing{task="example"} 1')

    state.isBroken = false
    clock.advance(300_000)
    await run()
    expect((await get('/api/v1/tasks')).json).toMatchObject([{ lastError, failures: [] }])
    expect((await get('/metrics')).text).toContain('drover_task_failing{task="example"} 0')
  })
})

describe('task scheduling', () => {
  const start = (...tasks: Task[]) => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    return startTasks(fixture.coordinator.context, tasks)
  }
  const advanceTime = async (ms: number) => {
    await expect.poll(() => fixture.coordinator.context.state.tasks.get('example')?.state).toBe('idle')
    fixture.coordinator.clock.advance(ms)
    vi.advanceTimersByTime(1_000)
  }

  it('a task runs after each interval and when woken, and a failure is retried before the next interval', async () => {
    const run = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new Error('busy')).mockResolvedValue()
    const stop = start({ ...TASK, run })
    const counts = []
    for (const ms of [3_599_000, 1_000, 14_000, 1_000, 60_000]) {
      await advanceTime(ms)
      counts.push(run.mock.calls.length)
    }
    expect(counts).toEqual([0, 1, 1, 2, 2])
    wakeTask(fixture.coordinator.context.state, 'example')
    await advanceTime(0)
    expect(run).toHaveBeenCalledTimes(3)
    await stop()
  })

  it('a slow task never overlaps itself or delays other tasks, and is aborted on shutdown', async () => {
    const slow = vi.fn<(context: unknown, signal: AbortSignal) => Promise<unknown>>(
      (_context, signal) => new Promise((resolve) => signal.addEventListener('abort', resolve)),
    )
    const quick = vi.fn<() => Promise<void>>().mockResolvedValue()
    const stop = start(
      { ...TASK, name: 'slow', atStart: true, run: slow },
      { ...TASK, atStart: true, run: quick },
    )
    await advanceTime(3_600_000)
    expect([slow.mock.calls.length, quick.mock.calls.length]).toEqual([1, 2])
    await stop()
    expect(fixture.coordinator.context.state.tasks.get('slow')).toMatchObject({
      state: 'idle',
      lastError: null,
    })
  })
})
