import { expect, it } from 'vitest'
import { sourcesOfPort } from './ssh-sources.ts'

it.each([
  ['ufw', ['### tuple ### limit tcp 22 0.0.0.0/0 any 0.0.0.0/0 OpenSSH - in'], null],
  ['ufw', ['### tuple ### allow any any 0.0.0.0/0 any 0.0.0.0/0 in_tailscale0'], []],
  ['ufw', ['### tuple ### allow tcp 22 0.0.0.0/0 any 198.51.100.0/24 in'], ['198.51.100.0/24']],
  ['ufw', ['DEFAULT_INPUT_POLICY="ACCEPT"'], null],
  ['firewalld', ['ports: 20-30/tcp'], null],
  [
    'firewalld',
    ['rule family="ipv4" source address="192.0.2.0/24" service name="ssh" accept'],
    ['192.0.2.0/24'],
  ],
  ['iptables', [':INPUT DROP [0:0]', '-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT'], null],
  [
    'iptables',
    ['-A INPUT -s 192.0.2.1/32 -p tcp --dport 22 -j ACCEPT', '-A INPUT -j DROP'],
    ['192.0.2.1/32'],
  ],
])('%s with %j limits SSH to %j', (name, rules, sources) =>
  expect(sourcesOfPort([{ name, rules }], 22)).toEqual(sources),
)
