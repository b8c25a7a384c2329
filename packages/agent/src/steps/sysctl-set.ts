import {
  differingSysctls,
  DROVER_LAYOUT,
  DroverError,
  originalSysctls,
  sysctlEntries,
  SysctlValuesSchema,
} from '@drover/protocol'
import * as z from 'zod'
import { renderSysctlFile } from '../core/linux/sysctl.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { readCurrentSysctls, readSysctls } from '../host/read/sysctls.ts'
import { setSysctls } from './shared/sysctls.ts'
import { restoreFiles, SavedFilesSchema, saveFiles } from './shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from './shared/step.ts'

type Context = StepContext<'sysctl.set'>

const NotesSchema = z.strictObject({ files: SavedFilesSchema, now: SysctlValuesSchema })
const SYSCTL_FILE = absolutePath(DROVER_LAYOUT.sysctlFile)
const ORIGINAL_VALUES_FILE = absolutePath(DROVER_LAYOUT.sysctlBefore)

const findMismatch = async (host: HostReader, { params }: Context): Promise<string | null> => {
  const [first] = differingSysctls(params.values, await readCurrentSysctls(host))
  if (first !== undefined) return `${first} has another value`
  if ((await host.files.text(SYSCTL_FILE)) !== renderSysctlFile(params.values))
    return `${SYSCTL_FILE} doesn't have them`
  return (await host.files.has(ORIGINAL_VALUES_FILE)) ? null : "the old values haven't been saved"
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const now = await readCurrentSysctls(host)
  const absent = sysctlEntries(context.params.values).find(([name]) => now[name] === undefined)
  if (absent !== undefined) return blocked('sysctl.refused', `the kernel has no ${absent[0]}`)
  const reason = await findMismatch(host, context)
  return reason === null
    ? { is: 'satisfied', message: 'all kernel values are up to date' }
    : { is: 'needed', message: reason }
}

/** The original values are saved first, or a changed value couldn't be restored when k3s is uninstalled. */
const apply = async (host: HostWriter, { params }: Context): Promise<{ changed: readonly string[] }> => {
  const before = originalSysctls(await readSysctls(host), params.values)
  await host.files.write(ORIGINAL_VALUES_FILE, `${JSON.stringify(before)}\n`, 0o644)
  await host.files.write(SYSCTL_FILE, renderSysctlFile(params.values), 0o644)
  return { changed: await setSysctls(host, params.values) }
}

const verify: StepModule<'sysctl.set'>['verify'] = async (host, context, receipt) => {
  const reason = await findMismatch(host, context)
  if (reason !== null) throw new DroverError('sysctl.refused', `after setting them: ${reason}`)
  return { changed: (receipt as { changed?: string[] } | null)?.changed ?? [] }
}

/** Sets sysctls now and at every boot, and records their original values. */
export const sysctlSetStep: StepModule<'sysctl.set'> = {
  check,
  note: async (host, context) => ({
    files: await saveFiles(host, context.order, [ORIGINAL_VALUES_FILE, SYSCTL_FILE]),
    now: await readCurrentSysctls(host),
  }),
  apply,
  verify,
  undo: async (host, { params }, notes) => {
    const { files, now } = NotesSchema.parse(notes)
    const values = Object.fromEntries(
      sysctlEntries(now).filter(([name]) => params.values[name] !== undefined),
    )
    await setSysctls(host, values)
    await restoreFiles(host, files)
  },
}
