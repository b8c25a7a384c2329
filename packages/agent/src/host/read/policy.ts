import { DROVER_LAYOUT, errorMessageOf, parseStrictJson, type StepKind } from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import {
  evaluatePolicy,
  parseHostPolicy,
  type PolicyDenial,
  type PolicyFile,
  type PolicyRequest,
} from '../../core/policy.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

const POLICY = absolutePath(DROVER_LAYOUT.policy)

export const readHostPolicy = async (host: HostReader): Promise<PolicyFile> => {
  const stat = await host.files.stat(POLICY)
  if (stat === null) return { is: 'none' }
  if (stat.kind !== 'file') return { is: 'broken', why: "it isn't a regular file" }
  if (stat.uid !== 0 || (stat.mode & 0o022) !== 0)
    return { is: 'broken', why: 'it must belong to root, and no one else may be able to write to it' }
  if (stat.bytes > 65_536) return { is: 'broken', why: 'it is larger than 64 KiB' }
  return parsePolicyFile((await host.files.read(POLICY)) ?? new Uint8Array())
}

const parsePolicyFile = (bytes: Uint8Array): PolicyFile => {
  try {
    return parsePolicyText(decodeText(bytes, 'it'))
  } catch (error) {
    return { is: 'broken', why: errorMessageOf(error) }
  }
}

const parsePolicyText = (text: string): PolicyFile => {
  const parsed = parseStrictJson(text)
  if (parsed.ok) return parseHostPolicy(parsed.value)
  const reason =
    parsed.reason === 'syntax' && text.charCodeAt(parsed.at) > 0x7f
      ? 'it has a character such as a curly quote or a no-break space: retype its quotes and spaces'
      : parsed.reason
  return { is: 'broken', why: `line ${String(text.slice(0, parsed.at).split('\n').length)}: ${reason}` }
}

const VETO = absolutePath(DROVER_LAYOUT.veto)

/** True if the operator has forbidden all changes to this host. */
export const isVetoed = (host: HostReader): Promise<boolean> => host.files.has(VETO)

/** Re-reads the host's policy and VETO files. Returns why a step is denied, or null if it is allowed. */
export const checkStepPolicy = async (
  host: HostReader,
  step: Pick<PolicyRequest, 'class' | 'settings'> & { readonly kind: StepKind },
): Promise<PolicyDenial | null> =>
  evaluatePolicy({ ...step, file: await readHostPolicy(host), veto: await isVetoed(host) })
