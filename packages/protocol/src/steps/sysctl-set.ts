import * as z from 'zod'
import {
  KUBELET_SYSCTLS,
  EMPTY_SYSCTL_STATE,
  sysctlEntries,
  originalSysctls,
  SysctlValuesSchema,
} from '../k3s/kubelet.ts'
import { DROVER_LAYOUT } from '../k3s/paths.ts'
import { createMessage } from '../messages/format-message.ts'
import { defineStep } from './define-step.ts'

/** Sets the sysctls that the kubelet requires, now and at every boot. */
export const sysctlSetStep = defineStep({
  kind: 'sysctl.set',
  summary:
    'Saves the present kernel values, writes the new ones to a file of its own that is read at every boot, sets them now, and reads them back.',
  params: () =>
    z.strictObject({
      values: SysctlValuesSchema.refine(
        (values) => Object.keys(values).length > 0,
        'must name at least one',
      ).describe('kernel value by name; the file holds these and no others'),
    }),
  result: () =>
    z.strictObject({
      changed: z.array(z.string()).max(16).describe('names of those that had another value before'),
    }),
  class: () => 'prepare',
  describe: ({ values }) =>
    createMessage('step.sysctl.set', {
      values: sysctlEntries(values)
        .map(([name, value]) => `${name} = ${String(value)}`)
        .join(', '),
    }),
  touches: ({ values }) => [
    { what: 'file', name: DROVER_LAYOUT.sysctlFile, how: 'made' },
    { what: 'file', name: DROVER_LAYOUT.sysctlBefore, how: 'made' },
    ...sysctlEntries(values).map(([name]) => ({
      what: 'file' as const,
      name: `/proc/sys/${name.replaceAll('.', '/')}`,
      how: 'changed' as const,
    })),
  ],
  effect: (view, host, { values }) => {
    const was = view.hosts[host]?.own.sysctls ?? EMPTY_SYSCTL_STATE
    return {
      hosts: {
        [host]: {
          sysctls: {
            now: { ...was.now, ...values },
            kept: values,
            before: originalSysctls(was, values),
            later: was.later,
          },
        },
      },
    }
  },
  undo: 'undoes',
  example: { values: KUBELET_SYSCTLS },
})
