import { responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import {
  DISCARDED_PLAN,
  FINISHED_RUN,
  RUN_NEEDING_ATTENTION,
  SAMPLE_HOST,
  SAMPLE_IDS,
  SAMPLE_PLAN,
  SAMPLE_RUN,
} from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'

const { forecast: PLAN } = SAMPLE_IDS
const RUN = SAMPLE_RUN.id
const ANSWERS = {
  'POST /api/v1/clusters/home/forecast': SAMPLE_PLAN,
  'POST /api/v1/clusters/home/forecast?dryRun=yes': SAMPLE_PLAN,
  'POST /api/v1/clusters/home/deletion': SAMPLE_PLAN,
  [`GET /api/v1/forecasts/${PLAN}`]: SAMPLE_PLAN,
  [`DELETE /api/v1/forecasts/${PLAN}`]: DISCARDED_PLAN,
  [`POST /api/v1/forecasts/${PLAN}/approve`]: SAMPLE_RUN,
  [`GET /api/v1/runs/${RUN}`]: responsesInSequence(SAMPLE_RUN, FINISHED_RUN),
  [`POST /api/v1/runs/${RUN}/pause`]: SAMPLE_RUN,
  'POST /api/v1/hosts/node-1/approve': SAMPLE_HOST,
}

describe('-o json', () => {
  it.each([
    ['apply home -y --wait', 0, { plan: { id: PLAN }, run: { state: 'done' } }],
    ['apply home -y', 0, { run: { state: 'running' } }],
    ['apply home', 3, { plan: { id: PLAN }, run: null }],
    ['apply home -y --dry-run', 0, { plan: { id: PLAN }, run: null }],
    ['plan home', 0, { id: PLAN }],
    [`approve ${PLAN} --wait`, 0, { run: { state: 'done' } }],
    ['approve host node-1', 0, { name: 'node-1' }],
    [`discard ${PLAN}`, 0, { id: PLAN }],
    [`pause ${RUN}`, 0, { run: { id: RUN } }],
    ['remove cluster home --confirm home', 0, { plan: { id: PLAN }, run: { id: RUN } }],
    ['completion fish', 0, { shell: 'fish' }],
  ])(
    '`drover %s` prints one document, and exits with %i as it does with text',
    async (line, code, document) => {
      const text = await runCliCommand(line.split(' '), { answers: ANSWERS })
      const json = await runCliCommand([...line.split(' '), '-o', 'json'], { answers: ANSWERS })
      expect([text.code, json.code, json.sent]).toEqual([code, code, text.sent])
      expect(JSON.parse(json.said.out)).toMatchObject(document)
    },
  )

  it('a run that stops is the result, and the plan and progress go to standard error without escapes', async () => {
    const answers = { ...ANSWERS, [`GET /api/v1/runs/${RUN}`]: RUN_NEEDING_ATTENTION }
    const { code, said } = await runCliCommand(['apply', 'home', '-o', 'json'], {
      answers,
      isTerminal: true,
      typed: 'y',
    })
    expect([code, JSON.parse(said.out)]).toMatchObject([3, { run: { state: 'asking' } }])
    expect(said.err).toMatch(/^Plan for cluster home[^\u001b]*needs attention[^\u001b]*$/)
  })
})

describe('-y and --dry-run', () => {
  it('`drover apply --dry-run -y` approves nothing and leaves no plan waiting', async () => {
    const { sent } = await runCliCommand(['apply', 'home', '--dry-run', '-y'], { answers: ANSWERS })
    expect(sent).toEqual(['POST /api/v1/clusters/home/forecast?dryRun=yes'])
  })

  it.each(['delete cluster home -y', 'snapshot delete home home -y'])(
    '`drover %s` still needs the name',
    async (line) => {
      const { code, sent, said } = await runCliCommand(line.split(' '))
      expect([code, sent, said.err]).toEqual([3, [], expect.stringContaining('Add --confirm home')])
    },
  )
})
