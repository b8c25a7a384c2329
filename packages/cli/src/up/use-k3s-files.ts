import { K3sVersionSchema } from '@drover/protocol'
import { type Document, isMap, isSeq, parseDocument } from 'yaml'
import type { K3sFile } from './k3s-files.ts'

/** Lists the image archives of each architecture for which the spec has none. */
const addImages = (doc: Document, files: readonly K3sFile[]): void => {
  for (const [arch, images] of Map.groupBy(
    files.filter(({ kind }) => kind === 'images'),
    (file) => file.arch,
  ))
    if (!isSeq(doc.getIn(['k3s', 'images', arch])))
      doc.setIn(['k3s', 'images', arch], doc.createNode(images.map(({ name, sha256 }) => ({ name, sha256 }))))
}

/**
 * Makes an existing spec install the given files, as when `drover up` is repeated with them after a failed
 * download. It never changes a release that the spec names, nor the channel of a cluster that is approved.
 */
export const withK3sFiles = (text: string, files: readonly K3sFile[], isApproved: boolean): string => {
  const binary = files.find(({ kind }) => kind === 'k3s')
  // The failsafe schema leaves each value as it is written: 1.30 would become 1.3.
  const doc = parseDocument(text, { schema: 'failsafe' })
  if (binary === undefined || doc.errors.length > 0 || !isMap(doc.get('k3s'))) return text
  const [version, origin = 'release'] = [doc.getIn(['k3s', 'version']), doc.getIn(['k3s', 'origin'])]
  const isFixed = isApproved || K3sVersionSchema.safeParse(version).success
  if (origin !== 'release' || (isFixed && version !== binary.version)) return text
  doc.setIn(['k3s', 'version'], binary.version)
  doc.setIn(['k3s', 'origin'], 'cache')
  addImages(doc, files)
  const edited = doc.toString({ flowCollectionPadding: false, lineWidth: 0 })
  return text.includes('\r\n') ? edited.replaceAll(/\r?\n/g, '\r\n') : edited
}
