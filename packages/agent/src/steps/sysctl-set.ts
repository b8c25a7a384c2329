import {
  DROVER,
  DroverError,
  sysctlEntries,
  sysctlsBefore,
  sysctlsUnlike,
  SysctlValuesSchema,
} from '@drover/protocol'
import * as z from 'zod'
import { renderSysctlFile } from '../core/sysctl/sysctl-file.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { readSysctls, readSysctlsNow } from '../host/read/sysctls.ts'
import { setSysctls } from './pieces/set-sysctls.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'sysctl.set'>

const NotesSchema = z.strictObject({ files: AsideSchema, now: SysctlValuesSchema })
const FILE = absolutePath(DROVER.sysctlFile)
const MARK = absolutePath(DROVER.sysctlBefore)

const lacking = async (host: HostReader, { params }: Context): Promise<string | null> => {
  const [first] = sysctlsUnlike(params.values, await readSysctlsNow(host))
  if (first !== undefined) return `${first} has another value`
  if ((await host.files.text(FILE)) !== renderSysctlFile(params.values)) return `${FILE} doesn't have them`
  return (await host.files.has(MARK)) ? null : "the old values haven't been saved"
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const now = await readSysctlsNow(host)
  const absent = sysctlEntries(context.params.values).find(([name]) => now[name] === undefined)
  if (absent !== undefined) return blocked('sysctl.refused', `the kernel has no ${absent[0]}`)
  const reason = await lacking(host, context)
  return reason === null
    ? { is: 'satisfied', said: 'all kernel values are up to date' }
    : { is: 'needed', said: reason }
}

/** The original values are saved first, or a changed value couldn't be restored when k3s is uninstalled. */
const apply = async (host: HostWriter, { params }: Context): Promise<{ changed: readonly string[] }> => {
  const before = sysctlsBefore(await readSysctls(host), params.values)
  await host.files.write(MARK, `${JSON.stringify(before)}\n`, 0o644)
  await host.files.write(FILE, renderSysctlFile(params.values), 0o644)
  return { changed: await setSysctls(host, params.values) }
}

const verify: StepModule<'sysctl.set'>['verify'] = async (host, context, receipt) => {
  const reason = await lacking(host, context)
  if (reason !== null) throw new DroverError('sysctl.refused', `after setting them: ${reason}`)
  return { changed: (receipt as { changed?: string[] } | null)?.changed ?? [] }
}

/** Sets sysctls now and at every boot, and records their original values. */
export const sysctlSet: StepModule<'sysctl.set'> = {
  kind: 'sysctl.set',
  check,
  note: async (host, context) => ({
    files: await setAside(host, asideFolder(context.order), [MARK, FILE]),
    now: await readSysctlsNow(host),
  }),
  apply,
  verify,
  undo: async (host, { params }, notes) => {
    const { files, now } = NotesSchema.parse(notes)
    const values = Object.fromEntries(
      sysctlEntries(now).filter(([name]) => params.values[name] !== undefined),
    )
    await setSysctls(host, values)
    await putBack(host, files)
  },
}
