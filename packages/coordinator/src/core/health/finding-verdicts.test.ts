import { CLUSTER_CONDITIONS, createMessage, type MessageCode } from '@drover/protocol'
import { expect, it } from 'vitest'
import { verdictsOfFindings } from './finding-verdicts.ts'
import { isTrue } from './verdict.ts'

const faultsOf = (level: 'asks' | 'note', code: MessageCode): unknown =>
  Object.entries(
    verdictsOfFindings([{ level, said: createMessage(code), on: ['one'] }], CLUSTER_CONDITIONS),
  ).filter(([, verdict]) => !isTrue(verdict))

it('a warning makes the condition in its definition False, with its reason and command', () => {
  expect(faultsOf('asks', 'finding.etcd-full')).toMatchObject([
    [
      'EtcdAlarmsClear',
      {
        status: 'False',
        reason: 'EtcdFull',
        hosts: ['one'],
        fix: { remedy: { kind: 'etcd defrag', args: ['{cluster}'] } },
      },
    ],
  ])
})

it('an info, and a warning without a condition or without a reason, leave all conditions True', () => {
  expect(faultsOf('note', 'finding.etcd-full')).toEqual([])
  expect(faultsOf('asks', 'finding.flapping')).toEqual([])
  expect(faultsOf('asks', 'finding.no-quorum')).toEqual([])
})
