import type { Condition } from '@drover/protocol'
import { buildSampleCondition } from '@drover/test/kit/cli/conditions.ts'
import { createFakeIo, FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { FINISHED_RUN, SAMPLE_PLAN } from '@drover/test/kit/cli/fixtures.ts'
import { expect, it } from 'vitest'
import { followPlan } from '../actions/execute-plan.ts'
import { CliError } from '../cli-error.ts'

const MINUTE = 60_000

const components = (patch: Partial<Condition>): Condition =>
  buildSampleCondition('ComponentsAvailable', { status: 'Unknown', ...patch })
const PULLING = components({
  reason: 'ComponentStarting',
  message: 'coredns is starting.',
  evidence: 'pulling the image dns:1',
})
const REFUSED = components({
  status: 'False',
  reason: 'ImagePullFailing',
  message: "A pod of coredns can't start.",
  evidence: '403 Forbidden',
  remedy: 'Check the registry.',
})

/** Follows a finished bring-up with one kind of step. `obstacleAt` takes the minutes since the run's end. */
const follow = async (obstacleAt: (minutes: number) => Condition | null, kind = 'k3s.start') => {
  const minutes = (): number => (io.now() - FAKE_CLOCK_START) / MINUTE
  const io = createFakeIo({
    answers: {
      [`GET /api/v1/runs/${FINISHED_RUN.id}`]: FINISHED_RUN,
      'GET /api/v1/clusters/home/readiness': () => ({ obstacle: obstacleAt(minutes()) }),
    },
  })
  const phases = SAMPLE_PLAN.phases.map(({ lines }) => ({
    lines: lines.map((line) => ({ ...line, kind })),
    waits: [],
  }))
  const plan = { ...SAMPLE_PLAN, phases, diffs: { spec: null, files: [] } }
  const error = await followPlan(io, { id: FINISHED_RUN.id, plan }).catch((thrown: unknown) => thrown)
  return { ...io.said, error, minutes: Math.floor(minutes()) }
}

it('a slow pull shows progress, and the result follows when the cluster is ready', async () => {
  const { out, err, error, minutes } = await follow((at) => (at < 40 ? PULLING : null))
  expect([error, minutes]).toEqual([undefined, 40])
  expect(err).toMatch(/^ {2}coredns is starting: pulling the image dns:1 …\n {2}still waiting for home/)
  expect(out).toContain('home is ready.')
})

it("a lasting fault ends the command with Kubernetes's reason, and nothing is called done", async () => {
  const { out, error, minutes } = await follow(() => REFUSED)
  expect(error).toBeInstanceOf(CliError)
  expect(error).toMatchObject({
    exitCode: 3,
    message: "home isn't ready. A pod of coredns can't start: 403 Forbidden",
    remedy: 'Check the registry. To check again: drover doctor home',
  })
  expect(minutes).toBe(2)
  expect(out).not.toContain('Done')
})

it('faults that pass are no error', async () => {
  const { error } = await follow((at) => [REFUSED, PULLING, REFUSED][Math.floor(at / 1.5)] ?? null)
  expect(error).toBeUndefined()
})

it('a check that never reports ends the command with an error', async () => {
  const { error, minutes } = await follow(() => components({ reason: 'CheckTimedOut' }))
  expect([error, minutes]).toEqual([expect.any(CliError), 5])
})

it("a run that starts no pods doesn't wait", async () => {
  const { out, error } = await follow(() => REFUSED, 'snapshot.take')
  expect([out, error]).toEqual([expect.stringContaining('Done'), undefined])
})
