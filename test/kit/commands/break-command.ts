import { type HostFacts, K3S_LAYOUT, type RestartReason } from '@drover/protocol'
import { BARE_HOST_FACTS } from '../builders/host.ts'
import { hostNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

type K3s = NonNullable<HostFacts['k3s']>
type Fault = (facts: HostFacts, value: string) => Partial<HostFacts>

const withK3s = ({ k3s }: HostFacts, change: Partial<K3s>): Partial<HostFacts> =>
  k3s === null ? {} : { k3s: { ...k3s, ...change } }

const withDrift = ({ drift }: HostFacts, change: HostFacts['drift']): Partial<HostFacts> => ({
  drift: { ...drift, ...change },
})

const replaceBinary = (facts: HostFacts, version: string, hasRun: boolean): Partial<HostFacts> => ({
  ...withK3s(facts, { current: false }),
  ...withDrift(facts, { binary: { hasRun } }),
  binary: version === '' ? null : { version, sha256: version.replaceAll(/\D/g, '').padStart(64, '0') },
})

const FAULTS: Readonly<Record<string, Fault>> = {
  stopped: (facts) => ({ ...withK3s(facts, { state: 'stopped' }), etcd: 'none', node: 'notReady' }),
  disabled: (facts) => withK3s(facts, { disabled: true }),
  frozen: () => ({ health: 'K3sFrozen', etcd: 'none', node: 'notReady' }),
  health: (_facts, reason) => ({ health: reason as RestartReason }),
  recent: (facts) => withDrift(facts, { start: 'recent' }),
  file: (facts, path) => ({ ...withK3s(facts, { current: false }), ...withDrift(facts, { files: [path] }) }),
  edited: (facts, key) => ({
    ...withDrift(facts, { files: [K3S_LAYOUT.dropIn] }),
    config: facts.config && {
      ...facts.config,
      text: facts.config.text.replace(new RegExp(`^${key}: .*`, 'm'), `${key}: "10.9.9.9"`),
    },
  }),
  binary: (facts, version) => replaceBinary(facts, version, false),
  ran: (facts, version) => replaceBinary(facts, version, true),
  wiped: (facts) => {
    const { datastore: _gone, ...k3s } = facts.k3s as K3s
    return { k3s: { ...k3s, state: 'starting' }, etcd: 'none', ...withDrift(facts, { datastore: 'partial' }) }
  },
  uninstalled: (facts) => ({
    k3s: null,
    config: null,
    binary: null,
    etcd: 'none',
    node: 'notReady',
    manifests: BARE_HOST_FACTS.manifests,
    ...withDrift(facts, { binary: { hasRun: false }, files: [K3S_LAYOUT.dropIn], datastore: 'missing' }),
  }),
  'node-deleted': () => ({ node: 'absent', listed: 'none', etcd: 'none' }),
  password: (_facts, state) => ({ nodePassword: state as HostFacts['nodePassword'] }),
}

/** Changes a host's facts as faults made by hand on a long-running k3s would. `FAULTS` lists them. */
export const breakHostCommand: ScenarioCommand = {
  name: 'break',
  example: 'break two disabled health=IPForwardingDisabled',
  run: (harness, { words: [name = '', ...faults] }) => {
    const host = hostNamed(harness, name)
    host.facts = { ...host.facts, ...withDrift(host.facts, { start: 'old' }) }
    host.readyAt = null
    for (const word of faults) {
      const [key = '', value = ''] = word.split('=')
      const fault = FAULTS[key]
      if (fault === undefined) throw new Error(`there is no fault ${key}`)
      host.facts = { ...host.facts, ...fault(host.facts, value) }
    }
    return ''
  },
}
