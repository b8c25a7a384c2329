import type { InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import { ApiObjectSchema, NAMESPACES, objectPathOf } from '../../core/namespaces/saved-object.ts'
import type { HostReader } from '../../host/host.ts'
import { readObject } from '../../host/read/kube-objects.ts'

export const inspectNamespace = async (
  host: HostReader,
  { namespace }: InspectionParams<'namespace'>,
): Promise<InspectionReport<'namespace'>> => {
  const live = await readObject(host, objectPathOf(NAMESPACES, namespace), ApiObjectSchema)
  if (live === null) return null
  const { creationTimestamp = '', deletionTimestamp } = live.metadata
  return { createdAt: Date.parse(creationTimestamp), isTerminating: deletionTimestamp !== undefined }
}
