import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const ID = 'abcdefghij'
const LEVELS = { newest: 3, default: 2, tokens: [{ id: ID, name: 'anna', level: 1 }] }
const answers = {
  'GET /api/v1/api-level': LEVELS,
  'PUT /api/v1/api-level': LEVELS,
  [`PUT /api/v1/access/${ID}/api-level`]: { id: ID, name: 'anna', level: 1 },
}

it('drover api-level prints the default level and per-token levels', async () => {
  expect((await runCliCommand(['api-level'], { answers })).said.out).toBe(
    `Clients that request no API level get level 2; the newest is 3.\nWith token ${ID} (anna) they get level 1.\n`,
  )
  expect(JSON.parse((await runCliCommand(['api-level', '-o', 'json'], { answers })).said.out)).toEqual(LEVELS)
})

it.each([
  [['2'], 2],
  [['1', '--for-token', ID], 1],
  [['default', '--for-token', ID], null],
])('drover api-level %j sets the level %s', async (words, level) => {
  const { code, bodies } = await runCliCommand(['api-level', ...words], { answers })
  expect([code, bodies]).toEqual([0, [{ level }]])
})

it.each([[['0']], [['4']], [['default']], [['--for-token', ID]], [['1', '--for-token', 'anna']]])(
  'drover api-level %j is rejected without sending a request',
  async (words) => {
    const { code, bodies } = await runCliCommand(['api-level', ...words], { answers })
    expect([code, bodies]).toEqual([2, []])
  },
)
