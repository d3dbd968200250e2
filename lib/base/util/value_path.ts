/** The keys and indexes that lead from the root of a document or object to a value. */
export type Path = readonly (string | number)[];
