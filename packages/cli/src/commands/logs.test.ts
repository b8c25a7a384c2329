import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { describe, expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'

describe('logs', () => {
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
