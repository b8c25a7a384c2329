import {
  buildTestOverview,
  buildFalseCondition,
  buildOverviewCluster,
} from '@drover/test/kit/builders/overview.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { SAMPLE_CLUSTER, SAMPLE_IDS, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { PassThrough } from 'node:stream'
import type { IncomingMessage } from 'node:http'
import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { runCli } from '../program.ts'

const answers = {
  'GET /api/v1/live': buildTestOverview(),
  'GET /api/v1/clusters/home': SAMPLE_CLUSTER,
  [`GET /api/v1/runs/${SAMPLE_IDS.run}`]: SAMPLE_RUN,
}
const HEALTHY_SUMMARY = 'home is healthy: 3/3 nodes Ready, 3 servers (tolerates 1 failure).'

it('status prints the health summary first and includes it in JSON', async () => {
  const text = createFakeIo({ answers })
  const json = createFakeIo({ answers })
  await runCli(['status', 'home'], text)
  await runCli(['status', 'home', '-o', 'json'], json)
  expect(text.said.out.split('\n')[0]).toBe(HEALTHY_SUMMARY)
  expect(JSON.parse(json.said.out)).toMatchObject([
    { ...SAMPLE_CLUSTER, answer: { sentence: HEALTHY_SUMMARY, mark: 'well' } },
  ])
})

it('status --watch refetches cluster details only after the event stream reports a change', async () => {
  const io = createFakeIo({ answers })
  const stream = new PassThrough()
  const client = { ...io.client(), open: async () => stream as unknown as IncomingMessage }
  let seconds = 0
  const sleep = async (): Promise<void> => {
    if ((seconds += 1) === 3)
      stream.write(
        `data: ${JSON.stringify({ after: 1, seq: 2, at: 0, clusters: [buildOverviewCluster({ conditions: [buildFalseCondition('K3sRunning', 'K3sStopped')] })] })}\n\n`,
      )
    if (seconds === 8) throw new Error('enough')
    await setImmediate()
  }
  await expect(runCli(['status', 'home', '--watch'], { ...io, client: () => client, sleep })).rejects.toThrow(
    'enough',
  )
  expect(io.said.out.match(/home is healthy|K3sStopped/g)).toEqual(['home is healthy', 'K3sStopped'])
  expect(io.sent.filter((line) => line.endsWith('/home'))).toHaveLength(3)
})
