import { formatMessage } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkFirewallPortChanges } from './check-ports.ts'

const roles = { [hostIdOf('one')]: 'server', [hostIdOf('two')]: 'agent' } as const
const specOf = (more: object) => buildSpec({ firewall: { admins: ['10.0.0.0/24'], ...more } })
const messagesFor = (before: object, now: object): readonly string[] =>
  checkFirewallPortChanges({ approved: specOf(before), spec: specOf(now) }, { roles }).map((found) =>
    formatMessage(found.said).replace(/ \(.*/, ''),
  )
const WEB = { expose: [{ ports: [80, 443], to: 'anyone' }] }

it('reports nothing when the same ports are written differently', () => {
  expect(messagesFor(WEB, { expose: [{ ports: ['ingress'], to: 'anyone' }] })).toEqual([])
})

it('reports which ports close and open, on which hosts and to which sources', () => {
  expect(
    messagesFor(WEB, {
      admins: ['10.1.0.0/24'],
      expose: [
        { ports: [443], to: 'anyone' },
        { ports: [80, 6443], to: 'admins', on: 'servers' },
      ],
    }),
  ).toEqual([
    'the firewall no longer opens 80/tcp on all hosts to anyone',
    'the firewall opens 6443/tcp on servers to admins',
    'admins come from 10.1.0.0/24 instead of 10.0.0.0/24',
  ])
})
