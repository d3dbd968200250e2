{
  mode: "merge",
  hasTls: true,
  events: [
    { do: "join", site: "c" },
    { do: "join", site: "d" },
    { do: "edit", site: "c", rule: 2 },
    { do: "join", site: "a", rule: 1 },
    { do: "edit", site: "a", port: 9900 },
    { do: "forget", site: "c" },
  ],
}
