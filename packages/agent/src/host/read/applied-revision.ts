import { type AppliedRevision, AppliedRevisionSchema } from '@drover/protocol'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader } from '../host.ts'
import { HOST_PATHS } from './k3s-markers.ts'

export const readAppliedRevision = async (host: HostReader): Promise<AppliedRevision | undefined> =>
  parseJsonAs(AppliedRevisionSchema, (await host.files.text(HOST_PATHS.revision)) ?? '') ?? undefined
