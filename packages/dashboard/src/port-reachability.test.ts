import { EXAMPLE_RULESET, type Ruleset } from '@drover/protocol'
import { expect, it } from 'vitest'
import { checkReachability } from './on-demand/firewall.ts'
import { describeReachability } from './port-reachability.ts'

const RULES: Ruleset = {
  ...EXAMPLE_RULESET,
  admins: ['203.0.113.0/24'],
  nodes: ['10.0.0.11'],
  admit: [
    { from: 'admins', proto: 'tcp', ports: [6443] },
    { from: 'nodes', proto: 'tcp', ports: ['6000-7000'] },
    { from: 'anyone', proto: 'udp', ports: [53] },
  ],
}

it.each([
  ['203.0.113.7', '6443', /^true,It is in your network 203.0.113.0\/24. Port 6443 is open to your networks/],
  ['192.0.2.1', '6443', /^false,Port 6443 is open only to your networks and the hosts of the cluster/],
  ['192.0.2.1', '53', /^false,Port 53 is closed/],
  ['2001:db8::1', '53/udp', /^true,Port 53\/udp is open to anyone/],
  ['192.0.2', '53', /^null$/],
  ['192.0.2.1', '65536', /^null$/],
])('checkReachability explains whether the firewall rules let %s reach port %s', (from, port, words) => {
  const found = checkReachability(RULES, from, port)
  expect(String(found && [found.source !== undefined, describeReachability(found)])).toMatch(words)
})
