export { DOCUMENTS, REQUEST_DOCUMENTS, settingDocument } from './documents.ts'
export { readJson, rowError, type RowRef } from './read-json.ts'
export { JSON_VERSION } from './upgrades.ts'
