import { STEPS } from '@drover/protocol'
import { updateHostState } from '../../kit/fake-host/host-state.ts'
import { setSimBoot } from '../../kit/fake-host/sim-reboot.ts'

export const BOOT_ID = '0f8b1c52-6a3e-4d7b-9c41-2e5f7a90b3d6'

/** Typical parameters of the steps for drains and reboots. */
export const MAINTENANCE_STEP_PARAMS = {
  'node.cordon': STEPS['node.cordon'].example,
  'host.reboot': { boot: `${BOOT_ID} 3` },
}

export const MAINTENANCE_STEP_SETUP = {
  'node.cordon': (root: string): void =>
    updateHostState(root, ({ nodes, marked }) => {
      nodes['two'] = true
      marked.push('two')
    }),
  'host.reboot': (root: string): void => setSimBoot(root, BOOT_ID, 3),
}
