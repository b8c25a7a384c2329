export { JSON_DOCUMENTS, REQUEST_DOCUMENTS, settingDocument } from './documents.ts'
export { parseStoredJson, invalidRowError, type RowRef } from './read-json.ts'
export { JSON_VERSION } from './upgrades.ts'
