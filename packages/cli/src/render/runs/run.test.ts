import { type OrderResponse, type RunResponse, createMessage } from '@drover/protocol'
import { SAMPLE_PLAN } from '@drover/test/kit/cli/fixtures.ts'
import { expect, it } from 'vitest'
import { renderRun as textOf } from './run.ts'

const order = (id: string, more: Partial<OrderResponse>): OrderResponse => ({
  id,
  kind: 'k3s.start',
  host: 'one',
  does: createMessage('step.k3s.start.server', { cluster: 'home' }) as OrderResponse['does'],
  attempt: 1,
  state: 'failed',
  detail: 'k3s failed to start',
  code: 'k3s.start',
  remedy: null,
  evidence: '',
  createdAt: 0,
  endedAt: 1000,
  ...more,
})

const run = (orders: OrderResponse[]): RunResponse => ({
  id: 'run-aaaaaaaaaaaaaaaa' as RunResponse['id'],
  cluster: 'home',
  forecast: 'fc-aaaaaaaaaaaaaaaa' as RunResponse['forecast'],
  state: 'asking',
  said: null,
  approvedBy: 'anna',
  startedAt: 0,
  endedAt: null,
  planned: 3,
  orders,
  waits: [],
  dials: [],
})

const runText = (shown: RunResponse, now: number): string => textOf(shown, { now, columns: 0 })

it("renderRun shows the last output lines of a failed step's final attempt only", () => {
  const lines = Array.from({ length: 12 }, (_, index) => `line ${String(index)}`).join('\n')
  const text = runText(
    run([order('a', { evidence: 'earlier' }), order('b', { attempt: 2, evidence: `${lines}\n\n` })]),
    2000,
  )
  expect(text).not.toContain('earlier')
  expect(text.match(/^ {7}\| .*$/gm)).toEqual(
    Array.from({ length: 8 }, (_, index) => `       | line ${String(index + 4)}`),
  )
})

it("renderRun shows only a step's last failed attempt, and hides it once the step succeeds", () => {
  const refused = ['a', 'b', 'c'].map((id, index) => order(id, { attempt: index + 1, state: 'refused' }))
  const other = order('z', { host: 'two', state: 'refused', detail: 'the port is in use' })
  expect(runText(run([...refused, other]), 2000).match(/refused.*/g)).toEqual([
    'refused, 1 s, attempt 3: k3s failed to start',
    'refused, 1 s: the port is in use',
  ])
  expect(runText(run([...refused, order('d', { state: 'done' })]), 2000)).not.toContain('refused')
})

it("renderRun doesn't count a kubeconfig request as a completed step", () => {
  expect(
    runText(
      run([order('a', { state: 'done' }), order('k', { kind: 'kubeconfig.read', state: 'done' })]),
      2000,
    ),
  ).toContain('1 of 3 steps')
})

it('renderRun merges hosts with the same progress into one line with number ranges', () => {
  const hosts = ['one', 'two', 'six'].map((host, at) =>
    order(host, {
      host,
      state: 'applying',
      detail: `fetched ${String(at * 4)} MB`,
      endedAt: null,
      createdAt: at * 1000,
    }),
  )
  expect(runText(run(hosts), 9000)).toContain(
    '  one, six, two  start the k3s server of cluster home: applying, 9 s: fetched 0 to 8 MB\n',
  )
})

it('renderRun prints one WAIT line for hosts waiting on the same thing, and none for a running step', () => {
  const wait = (host: string, key: string): RunResponse['waits'][number] => ({
    key: `${key}@${host}`,
    reason: createMessage('wait.node') as RunResponse['waits'][number]['reason'],
    on: [host],
    endsWhen: createMessage('wait.node.ends') as RunResponse['waits'][number]['reason'],
    limitMs: 300_000,
    atLimit: 'ask',
    since: 0,
  })
  const waits = [wait('two', 'node'), wait('one', 'node'), wait('one', 'order')]
  expect(runText({ ...run([]), waits }, 4000).match(/WAIT.*/g)).toEqual([
    "WAIT one, two, 4 s: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min",
  ])
})

it("renderRun lists the plan's upcoming steps only while the run is active", () => {
  const view = { now: 1000, columns: 0, plan: SAMPLE_PLAN }
  expect(textOf({ ...run([]), state: 'running' }, view)).toMatch(
    /\nNext\n {2}node-1 {2}start the k3s server of cluster home\n$/,
  )
  expect(textOf(run([]), view)).not.toContain('Next')
})

it("a stopped run is continued as the coordinator says, and retried if it doesn't say", () => {
  const said = createMessage('run.asks.new', { kind: 'firewall.members', host: 'one' }) as RunResponse['said']
  const continueWith = 'drover apply home'
  expect(runText({ ...run([]), said, continueWith }, 2000)).toContain('continue with: drover apply home')
  expect(runText({ ...run([]), said }, 2000)).toContain('continue with: drover retry run-')
})
