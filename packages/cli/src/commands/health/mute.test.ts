import { buildSampleConditions } from '@drover/test/kit/cli/conditions.ts'
import { FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const PATH = '/api/v1/clusters/home/conditions/DiskAvailable/mute'
const answers = {
  [`PUT ${PATH}`]: buildSampleConditions(2),
  [`DELETE ${PATH}?host=node-2`]: buildSampleConditions(2),
}

it('`drover mute` sends the host, reason and end, and prints a command that undoes it', async () => {
  const line = 'mute home diskavailable --host node-2 --for 2h --reason ordered'
  const { bodies, said } = await runCliCommand(line.split(' '), { answers })
  expect(bodies).toEqual([{ host: 'node-2', reason: 'ordered', until: FAKE_CLOCK_START + 7_200_000 }])
  const undo = await runCliCommand(said.out.trim().split('drover ')[1]?.split(' ') ?? [], { answers })
  expect([undo.sent, undo.said.out]).toEqual([
    [`DELETE ${PATH}?host=node-2`],
    'Unmuted DiskAvailable on node-2.\n',
  ])
})

it.each([
  [['DiskAvailable'], '--reason'],
  [['DiskAvailable', '--reason', ' '], '1 to 200 characters'],
  [['DiskAvailable', '--reason', 'x', '--for', 'ever'], "isn't a duration"],
  [['DiskFull', '--reason', 'x'], 'The conditions are Reachable, DiskAvailable'],
  [['EtcdQuorum', '--reason', 'x', '--host', 'node-1'], 'Leave out --host'],
])('`drover mute home` with %j is a usage error and sends no request', async (words, error) => {
  const { code, sent, said } = await runCliCommand(['mute', 'home', ...words])
  expect([code, sent, said.err]).toEqual([2, [], expect.stringContaining(error)])
})
