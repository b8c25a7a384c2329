import { STEPS } from '@drover/protocol'
import { updateHostState } from '../../kit/fake-host/host-state.ts'
import { setSimBoot } from '../../kit/fake-host/sim-reboot.ts'

export const BOOT_ID = '0f8b1c52-6a3e-4d7b-9c41-2e5f7a90b3d6'

/** Typical parameters of the steps for drains and reboots. */
export const MAINTENANCE_STEP_PARAMS = {
  'node.cordon': STEPS['node.cordon'].example,
  'node.declare-off': STEPS['node.declare-off'].example,
  'node.reinstate': STEPS['node.reinstate'].example,
  'host.reboot': { boot: `${BOOT_ID} 3` },
}

const addSilentNode = (root: string, patch: object = {}): void =>
  updateHostState(root, ({ nodes, patched }) => {
    nodes['two'] = false
    patched['two'] = { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] }, ...patch }
  })

const DECLARED_OFF = {
  metadata: { labels: { 'drover/declared-off': '1767225600' } },
  spec: {
    taints: [
      {
        key: 'node.kubernetes.io/out-of-service',
        value: 'nodeshutdown',
        effect: 'NoExecute',
        timeAdded: '2026-01-01T00:00:00Z',
      },
    ],
  },
}

export const MAINTENANCE_STEP_SETUP = {
  'node.cordon': (root: string): void =>
    updateHostState(root, ({ nodes, marked }) => {
      nodes['two'] = true
      marked.push('two')
    }),
  'node.declare-off': (root: string): void => addSilentNode(root),
  'node.reinstate': (root: string): void => addSilentNode(root, DECLARED_OFF),
  'host.reboot': (root: string): void => setSimBoot(root, BOOT_ID, 3),
}
