import { createFakeIo, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { SAMPLE_CLUSTER, SAMPLE_HOST } from '@drover/test/kit/cli/fixtures.ts'
import { describe, expect, it } from 'vitest'
import { CliError } from '../../cli-error.ts'
import { runCli } from '../../program.ts'

describe('logs', () => {
  it("--kernel --previous asks for the end of the previous boot's kernel log", async () => {
    const { code, said } = await runCliCommand(['logs', 'node-1', '--kernel', '--previous'], {
      answers: {
        'GET /api/v1/hosts/node-1/logs?unit=kernel&lines=200&previous=true': {
          host: 'node-1',
          unit: 'kernel',
          lines: ['I/O error, dev sda'],
        },
      },
    })
    expect([code, said.out]).toEqual([0, 'I/O error, dev sda\n'])
  })

  it('`drover logs` prints a notice when the systemd unit has no log lines', async () => {
    const { code, said: message } = await runCliCommand(['logs', 'node-1', '--unit', 'k3s-agent'], {
      answers: {
        'GET /api/v1/hosts/node-1/logs?unit=k3s-agent&lines=200': {
          host: 'node-1',
          unit: 'k3s-agent',
          lines: [],
        },
      },
    })
    expect([code, message.out, message.err]).toEqual([
      0,
      '',
      expect.stringContaining('no lines from k3s-agent'),
    ])
  })

  it.each([
    ['a cluster', SAMPLE_CLUSTER, 'drover logs home --component k3s'],
    [
      'nothing',
      new CliError(1, 'there is no cluster called home (resource.unknown)', { code: 'resource.unknown' }),
      'no host called home',
    ],
  ])(
    "`drover logs NAME` explains the error when NAME isn't a host and refers to %s",
    async (_what, cluster, next) => {
      const { code, said: message } = await runCliCommand(['logs', 'home'], {
        answers: {
          'GET /api/v1/hosts/home/logs?unit=drover-agent&lines=200': new CliError(
            1,
            'there is no host called home (resource.unknown)',
            { code: 'resource.unknown' },
          ),
          'GET /api/v1/clusters/home': cluster,
        },
      })
      expect([code, message.err]).toEqual([1, expect.stringContaining(next)])
    },
  )
})

describe('logs of a unit', () => {
  const journal = (...lines: readonly string[]) => ({ host: 'node-1', unit: 'k3s-agent', lines })

  it.each(['agent', null])('`--unit k3s` finds k3s-agent on a host whose role is %s', async (role) => {
    const { said } = await runCliCommand(['logs', 'node-1', '--unit', 'k3s', '-o', 'json'], {
      answers: {
        'GET /api/v1/hosts/node-1': { ...SAMPLE_HOST, role },
        'GET /api/v1/hosts/node-1/logs?unit=k3s-agent&lines=1': journal('a'),
        'GET /api/v1/hosts/node-1/logs?unit=k3s-agent&lines=200': journal('a'),
      },
    })
    expect(JSON.parse(said.out)).toEqual(journal('a'))
  })

  it('`-f` prints each line once, outlasts an unreachable host, and reports a gap', async () => {
    const responses = [
      journal('a', 'b', 'b'),
      journal('a', 'b', 'b'),
      new CliError(1, 'offline'),
      journal('b', 'b', 'b', 'c'),
      journal('z'),
    ]
    const io = createFakeIo({
      answers: {
        'GET /api/v1/hosts/node-1/logs?unit=drover-agent&lines=999': responsesInSequence(
          ...responses,
          new Error('the end'),
        ),
      },
    })
    await expect(runCli(['logs', 'node-1', '-f', '-n', '1'], io)).rejects.toThrow('the end')
    expect(io.said).toEqual({
      out: 'b\nb\nc\nz\n',
      err: 'offline; retrying every 2 s\n-- lines may be missing here --\n',
    })
  })
})
