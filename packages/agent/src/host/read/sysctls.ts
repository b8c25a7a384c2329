import {
  DROVER_LAYOUT,
  SYSCTL_NAMES,
  type Sysctls,
  SysctlsSchema,
  type SysctlValues,
  SysctlValuesSchema,
} from '@drover/protocol'
import {
  findSysctlOverrides,
  laterSysctlFiles,
  parseSysctlFile,
  SYSCTL_FOLDERS,
  sysctlPath,
} from '../../core/linux/sysctl.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { parseJsonAs } from '../../core/json.ts'

/**
 * Reads a file, treating an unreadable one as empty. In sysctl.d, that may be a folder, or a symlink to
 * /dev/null that masks files of the same name.
 */
const textOf = (host: HostReader, path: string): Promise<string> =>
  host.files.text(absolutePath(path)).then(
    (text) => text ?? '',
    () => '',
  )

const valuesOf = (texts: readonly (readonly [name: string, text: string | undefined])[]): SysctlValues =>
  Object.fromEntries(
    texts.flatMap(([name, text]) =>
      /^\s*-?\d+\s*$/.test(text ?? '') ? [[name, Number(text)] as const] : [],
    ),
  )

/** Reads the kernel's current sysctl values, omitting any that it doesn't expose. */
export const readCurrentSysctls = async (host: HostReader): Promise<SysctlValues> =>
  valuesOf(
    await Promise.all(
      SYSCTL_NAMES.map(async (name) => [name, await textOf(host, sysctlPath(name))] as const),
    ),
  )

const readOriginalValues = async (host: HostReader): Promise<SysctlValues> =>
  parseJsonAs(SysctlValuesSchema, await textOf(host, DROVER_LAYOUT.sysctlBefore)) ?? {}

const readOverrides = async (host: HostReader): Promise<Sysctls['later']> => {
  const names = await Promise.all(
    SYSCTL_FOLDERS.map(
      async (folder) => (await host.files.list(absolutePath(folder)).catch(() => null)) ?? [],
    ),
  )
  return findSysctlOverrides(
    await Promise.all(
      laterSysctlFiles(names).map(async (file) => ({ file, text: await textOf(host, file) })),
    ),
  )
}

/**
 * Reads the current, persisted, original and overridden sysctl values. It takes about a dozen small reads, so
 * it can run every few seconds.
 */
export const readSysctls = async (host: HostReader): Promise<Sysctls> => {
  const [now, file, before, later] = await Promise.all([
    readCurrentSysctls(host),
    textOf(host, DROVER_LAYOUT.sysctlFile),
    readOriginalValues(host),
    readOverrides(host),
  ])
  const set = parseSysctlFile(file)
  const parsed = SysctlsSchema.safeParse({
    now,
    kept: valuesOf(SYSCTL_NAMES.map((name) => [name, set.get(name)] as const)),
    before,
    later,
  })
  return parsed.success ? parsed.data : { now: {}, kept: {}, before: {}, later: {} }
}
