import { setTimeout as wait } from 'node:timers/promises'
import { MAX_MANIFEST_CHARS } from '@drover/protocol'
import { LARGE_BAD_MANIFESTS, LARGE_MANIFESTS } from '../../test/kit/builders/large-manifests.ts'
import { callApi, type TestResponse } from '../../test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '../../test/kit/coordinator/coordinator.ts'
import {
  enrolServerAndWorker,
  runStateOf,
  SMALL_SPEC,
  advanceOneSecond,
} from '../../test/kit/coordinator/drive.ts'
import type { ScriptedHost } from '../../test/kit/coordinator/scripted-host-types.ts'
import type { BenchRow } from '../row.ts'
import { type ElapsedTime, formatElapsed, startStopwatch } from './stopwatch.ts'

type Input = { readonly name: string; readonly body: object; readonly isValid: boolean }

const withManifests = (shapes: typeof LARGE_MANIFESTS, isValid: boolean): readonly Input[] =>
  Object.entries(shapes).map(([name, make]) => ({
    name,
    isValid,
    body: {
      spec: `${SMALL_SPEC}addons: [{ name: apps, manifest: apps.yaml }]\n`,
      files: { 'apps.yaml': make(MAX_MANIFEST_CHARS) },
    },
  }))

const withValues = (name: string, lines: number, value: string): Input => {
  const values = Array.from({ length: lines }, (_, n) => `      key${String(n)}: ${value}\n`).join('')
  return {
    name,
    isValid: true,
    body: { spec: `${SMALL_SPEC}addons:\n  - name: traefik\n    values:\n${values}` },
  }
}

const INPUTS: readonly Input[] = [
  ...withManifests(LARGE_MANIFESTS, true),
  withValues('3,000 add-on values', 3_000, 'some words'),
  withValues('250 KiB of add-on values', 100, 'word '.repeat(500)),
  ...withManifests(LARGE_BAD_MANIFESTS, false),
]

/** The longest time between two ticks of a 1 ms timer while `work` runs. */
const longestStall = async (work: () => Promise<unknown>): Promise<ElapsedTime> => {
  const laps: ElapsedTime[] = []
  const lap = startStopwatch()
  const timer = setInterval(() => laps.push(lap()), 1)
  await work()
  await wait(3)
  clearInterval(timer)
  return { wall: Math.max(...laps.map(({ wall }) => wall)), cpu: Math.max(...laps.map(({ cpu }) => cpu)) }
}

/** Simulates k3s on a server: marks every manifest as applied and ready. */
const applyManifests = (server: ScriptedHost): void => {
  const files = Object.entries(server.facts.manifests)
  const manifests = Object.fromEntries(
    files.map(([name, file]) => [name, { ...file, applied: true, ready: true }]),
  )
  server.facts = { ...server.facts, manifests }
}

const readRoutes = (plan: string): readonly string[] => [
  ...['', '/outline', '/spec'].map((part) => `/api/v1/forecasts/${plan}${part}`),
  ...['forecasts', 'clusters', 'clusters/home', 'clusters/home/spec', 'runs', 'live', 'findings'].map(
    (path) => `/api/v1/${path}`,
  ),
  '/metrics',
]

/**
 * Measures the coordinator's longest event-loop stall while it plans, approves, reconciles and serves large
 * specs. Returns one row per phase, naming the input that caused the stall.
 */
export const measureEventLoopStalls = async (): Promise<readonly BenchRow[]> => {
  const coordinator = await startTestCoordinator()
  const site = await enrolServerAndWorker(coordinator)
  const token = await coordinator.token('admin')
  const stalls: (ElapsedTime & { readonly phase: string; readonly input: string })[] = []
  const request = async (
    line: Parameters<typeof callApi>[1],
    status: number,
    raw?: Buffer,
  ): Promise<TestResponse> => {
    const response = await callApi(coordinator, line, { token, ...(raw === undefined ? {} : { raw }) })
    if (response.status !== status) throw new Error(`${line}: ${response.text.slice(0, 500)}`)
    return response
  }
  const apply = async ({ name: input, body, isValid }: Input): Promise<void> => {
    const measure = async (phase: string, work: () => Promise<unknown>): Promise<void> =>
      void stalls.push({ phase, input, ...(await longestStall(work)) })
    const raw = Buffer.from(JSON.stringify(body))
    let plan: TestResponse['json'] = {}
    await measure('plan', async () => {
      plan = (await request('POST /api/v1/clusters/home/forecast', isValid ? 201 : 422, raw)).json
    })
    if (!isValid) return
    const id = String(plan['id'])
    const hash = Buffer.from(JSON.stringify({ hash: plan['hash'] }))
    await measure('approve', () => request(`POST /api/v1/forecasts/${id}/approve`, 201, hash))
    for (let round = 0; runStateOf(coordinator) !== 'done'; round += 1) {
      if (round === 60) throw new Error(`the run with ${input} doesn't end`)
      applyManifests(site.hosts[0])
      await measure('reconcile', () => advanceOneSecond(coordinator, site))
    }
    for (const path of readRoutes(id)) await measure('read routes', () => request(`GET ${path}`, 200))
  }
  try {
    // Warm up first, because the first request to each route compiles its code regardless of the input.
    await apply({ name: '', body: { spec: SMALL_SPEC }, isValid: true })
    stalls.length = 0
    for (const input of INPUTS) await apply(input)
  } finally {
    await coordinator.remove()
  }
  return [...Map.groupBy(stalls, ({ phase }) => phase)].map(([phase, all]) => {
    const worst = {
      wall: Math.max(...all.map(({ wall }) => wall)),
      cpu: Math.max(...all.map(({ cpu }) => cpu)),
    }
    const input = all.find(({ cpu }) => cpu === worst.cpu)?.input ?? ''
    return {
      name: `longest event-loop stall: ${phase} (${input})`,
      value: formatElapsed(worst),
      limit: '<= 50 ms',
    }
  })
}
