import { STEPS } from '@drover/protocol'
import { setSimEtcdSpace } from '../../kit/fake-host/sim-etcd-space.ts'

const RUNNING = ['binary.install', 'k3s.config', 'k3s.start'] as const

export const ETCD_STEP_PARAMS = {
  'etcd.compact': STEPS['etcd.compact'].example,
  'etcd.defrag': { ...STEPS['etcd.defrag'].example, compacted: { revision: 7, usedMb: 20 } },
  'etcd.disarm': STEPS['etcd.disarm'].example,
}

export const ETCD_STEP_PREREQUISITES = {
  'etcd.compact': RUNNING,
  'etcd.defrag': RUNNING,
  'etcd.disarm': RUNNING,
}

export const ETCD_STEP_SETUP = {
  'etcd.compact': (root: string) => setSimEtcdSpace(root, { history: 780 }),
  'etcd.defrag': (root: string) => setSimEtcdSpace(root, { history: 780 }),
  'etcd.disarm': (root: string) => setSimEtcdSpace(root, { alarms: ['1', '2'] }),
}
