{
  route: "unreplicated",
  merges: true,
  events: [
    { do: "edit", site: "b", hosts: ["till"], hasTls: true },
    { do: "edit", site: "c", service: 2, hosts: ["pos"], hasTls: true },
    { do: "edit", site: "a", hasTls: true },
    { do: "remove", site: "c", service: 2 },
  ],
}
